package campaign

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// The campaign in small, on a computer of any speed that may do other things:
// safety and calm are asked for in full, times and rates ten times over.
func TestShort(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short; real daemons take a minute and a half")
	}
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("SKIPPED: nft (nftables) is not installed; without it no packet gets lost")
	}
	o := Short()
	o.Binary = buildProgram(t)
	o.Parts = []string{"failover", "standby", "steady", "flood", "nodes32", "edits", "kills", "addresses", "idle"}
	o.Crashes, o.Cuts = 2, 2
	text := new(strings.Builder)
	o.Out = text
	r, err := Run(t.Context(), o)
	t.Log(text)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Parts) != len(o.Parts) {
		t.Fatalf("%d parts were run, want %d", len(r.Parts), len(o.Parts))
	}
	for _, p := range r.Parts {
		if p.Error != "" {
			t.Errorf("seed %d: %s: %s", r.Seed, p.Name, p.Error)
		}
		for _, f := range p.Figures {
			ok := f.OK()
			if f.Limit != nil && f.Unit != "" && f.Unit != "MB" {
				ok = f.Value <= 10**f.Limit
			}
			if p.Name == "flood" && f.Unit == "" {
				ok = true // 75 ms / 300 ms is no promise beside other tests
			}
			if !ok {
				t.Errorf("seed %d: %s: %s is %s %s", r.Seed, p.Name, f.Name, number(f.Value), f.Unit)
			}
		}
	}
}

func buildProgram(t *testing.T) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "quorate")
	if err := os.Chmod(filepath.Dir(binary), 0o755); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-o", binary, "github.com/quorate/quorate/cmd/quorate")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	dropFromCache(t, binary)
	return binary
}

// dropFromCache has a program read from its disk, as after a boot. The kernel maps a file that was
// just written in larger pieces, which adds up to 12 MB that the program never uses to its resident memory.
func dropFromCache(t *testing.T, program string) {
	t.Helper()
	f, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)); err != nil {
		t.Fatal(err)
	}
}
