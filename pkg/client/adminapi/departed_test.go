package adminapi

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestMissingFileIsNotAnEmptyOne(t *testing.T) {
	dir := t.TempDir()
	if nodes, err := ReadDeparted(dir); len(nodes) > 0 || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a file: %v, %v", nodes, err)
	}
	if err := WriteDeparted(dir, nil); err != nil {
		t.Fatal(err)
	}
	if nodes, err := ReadDeparted(dir); len(nodes) > 0 || err != nil {
		t.Errorf("with an empty file: %v, %v", nodes, err)
	}
}

// A file that is cut short must not confirm n1 in place of n10.
func FuzzCutShort(f *testing.F) {
	f.Add("n2 n10", uint8(5))
	f.Add("n2 n10", uint8(7))
	f.Fuzz(func(t *testing.T, names string, length uint8) {
		dir, nodes := t.TempDir(), strings.Fields(names)
		size := len(strings.Join(nodes, "\n")) + min(len(nodes), 1)
		if err := errors.Join(WriteDeparted(dir, nodes), os.Truncate(file(dir), int64(min(size, int(length))))); err != nil {
			t.Fatal(err)
		}
		got, err := ReadDeparted(dir)
		if err != nil || len(got) > len(nodes) || !slices.Equal(got, nodes[:len(got)]) || (len(got) == len(nodes)) != (int(length) >= size) {
			t.Errorf("%d bytes of %q: %q, %v", length, nodes, got, err)
		}
	})
}
