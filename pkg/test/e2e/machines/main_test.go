package machines

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == lab.InitArg {
		os.Exit(lab.InitMain(os.Args[2:]))
	}
	if os.Getenv(vm.TestEnv) == "" {
		fmt.Fprintln(os.Stderr, "SKIPPED ALL OF pkg/test/e2e/machines: "+vm.TestEnv+" is not set; make lab-vm sets it")
		os.Exit(0)
	}
	if err := vm.Need(); err != nil {
		fmt.Fprintln(os.Stderr, "SKIPPED ALL OF pkg/test/e2e/machines:", err)
		os.Exit(0)
	}
	inside, code, err := lab.Enter()
	if err != nil {
		fmt.Fprintln(os.Stderr, "SKIPPED ALL OF pkg/test/e2e/machines:", err)
		os.Exit(0)
	}
	if !inside {
		os.Exit(code)
	}
	code = m.Run()
	if built.dir != "" {
		os.RemoveAll(built.dir)
	}
	os.Exit(code)
}

// built is the program under test.
var built struct {
	once sync.Once
	dir  string
	bin  string
	cmds []string
	err  error
}

// program builds the program once and returns it and the names of its commands.
func program(t *testing.T) (bin string, commands []string) {
	t.Helper()
	built.once.Do(func() {
		if built.dir, built.err = os.MkdirTemp("", "quorate-machines-"); built.err != nil {
			return
		}
		built.bin = filepath.Join(built.dir, "quorate")
		cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", built.bin, "github.com/quorate/quorate/cmd/quorate")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			built.err = fmt.Errorf("go build: %w: %s", err, out)
			return
		}
		list, err := exec.Command(built.bin, "--list").Output()
		built.cmds, built.err = strings.Fields(string(list)), err
	})
	if built.err != nil {
		t.Fatal(built.err)
	}
	return built.bin, built.cmds
}
