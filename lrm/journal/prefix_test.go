package journal

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// However a journal grows, is truncated or is damaged, reading on gives what a first reading gives.
func TestJournalPrefixChangesNoResult(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	file := filepath.Join(t.TempDir(), "journal")
	var prefix prefix
	for range 40 {
		j := &Journal{lines: map[string]int64{}}
		text := j.encode(Line{Boot: procfs.BootID()})
		for range 40 {
			op, call := &lrmcore.Op{Resource: fmt.Sprint("r", rnd.IntN(4))}, 1+rnd.IntN(3)
			lines := []Line{{Active: op.Resource, Op: op}, {Inactive: op.Resource}, {Begin: call, Op: op}, {End: call}}
			text = append(text, j.encode(lines[rnd.IntN(len(lines))])...)
			shown := append([]byte(nil), text...)
			switch rnd.IntN(8) {
			case 0:
				shown = shown[:len(shown)-1-rnd.IntN(2)]
			case 1:
				shown = shown[:rnd.IntN(len(shown))]
			case 2:
				shown[rnd.IntN(len(shown))] = 'x'
			}
			if err := os.WriteFile(file, shown, 0o600); err != nil {
				t.Fatal(err)
			}
			got, gotErr := prefix.read(file)
			want, wantErr := readState(file)
			if !reflect.DeepEqual(got, want) || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
				t.Fatalf("%s\ngives %+v, %v; want %+v, %v", shown, got, gotErr, want, wantErr)
			}
		}
		if prefix.size == 0 {
			t.Fatal("no prefix is remembered")
		}
	}
}
