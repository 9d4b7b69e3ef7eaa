package journal

import (
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestJournalOfAnotherBootSaysNothing(t *testing.T) {
	file := File(t.TempDir())
	text := `{"boot":"another"}` + "\n" + `{"active":"a","op":{"Resource":"a"}}` + "\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if left, err := Read(file); err != nil || len(left) != 0 {
		t.Errorf("%+v, %v", left, err)
	}
}

func TestJournalStaysSmall(t *testing.T) {
	j, _, err := Open(File(t.TempDir()), "")
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	o := lrmcore.Op{Resource: "keep", Params: map[string]string{"text": strings.Repeat("x", 500)}}
	j.Write(Line{Active: "keep", Op: &o})
	for i := range 10000 {
		j.Write(Line{Begin: i + 1, Op: &o})
		j.Write(Line{End: i + 1})
	}
	st, err := os.Stat(j.file)
	if err != nil {
		t.Fatal(err)
	}
	if st.Size() > sizeLimit+4096 {
		t.Errorf("the journal has %d bytes", st.Size())
	}
	left, err := Read(j.file)
	if err != nil || len(left) != 1 || !reflect.DeepEqual(left[0].Op, o) {
		t.Errorf("%+v, %v", left, err)
	}
}

func FuzzReadJournal(f *testing.F) {
	f.Add([]byte(`{"boot":"x"}` + "\n" + `{"active":"a","op":{}}` + "\n" + `{"begin":1,"group":-1}`))
	f.Add([]byte("\x00\n{}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		file := File(t.TempDir())
		if err := os.WriteFile(file, append([]byte(`{"boot":"`+procfs.BootID()+`"}`+"\n"), b...), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(file); err != nil && !errors.Is(err, errDamaged) {
			t.Fatal(err)
		}
	})
}

// A line that cannot be read hides none after it, however long they are.
func TestDamagedJournalSaysSo(t *testing.T) {
	file := File(t.TempDir())
	long := `{"active":"b","op":{"Resource":"b","Params":{"p":"` + strings.Repeat("x", 2<<20) + `"}}}`
	if err := os.WriteFile(file, []byte(`{"boot":"`+procfs.BootID()+`"}`+"\n?\n"+long+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if left, err := Read(file); err == nil || len(left) != 1 {
		t.Errorf("%d are active: %v", len(left), err)
	}
}
