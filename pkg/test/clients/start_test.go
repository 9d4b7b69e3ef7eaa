package clients

import (
	"errors"
	"io/fs"
	"os/exec"
	"path/filepath"
	"testing"
)

// BenchmarkStart times, as whole processes, commands that crmsh starts many times in a
// row: ours, and Debian's where they are installed.
func BenchmarkStart(b *testing.B) {
	for _, line := range []string{"crm_resource --list-ocf-alternatives Dummy", "cibadmin -Ql", "crm_mon -1", "crm_verify -L"} {
		words := fields(line)
		for _, side := range [][2]string{{"quorate", tools}, {"debian", theirs}} {
			b.Run(words[0]+"/"+side[0], func(b *testing.B) {
				for b.Loop() {
					cmd := exec.Command(filepath.Join(side[1], words[0]), words[1:]...)
					cmd.Env = []string{"CIB_file=testdata/rich.xml"}
					if err := cmd.Run(); errors.Is(err, fs.ErrNotExist) {
						b.Skipf("SKIPPED: %v", err)
					} else if err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
