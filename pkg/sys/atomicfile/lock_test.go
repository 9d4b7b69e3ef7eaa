package atomicfile

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

func TestLockLosesNoUpdate(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "count"), filepath.Join(dir, "link")
	if err := errors.Join(os.WriteFile(file, nil, 0o644), os.Symlink(file, link)); err != nil {
		t.Fatal(err)
	}
	const writers = 30
	var wg sync.WaitGroup
	for i := range writers {
		wg.Go(func() {
			unlock, err := Lock([]string{file, link}[i%2])
			if err != nil {
				t.Error(err)
				return
			}
			defer unlock()
			b, err := os.ReadFile(file)
			if err := errors.Join(err, Durable(file, append(b, 'x'), 0o644)); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	b, _ := os.ReadFile(file)
	if left, _ := os.ReadDir(dir); len(b) != writers || len(left) != 2 {
		t.Errorf("%d of %d updates; the directory holds %v", len(b), writers, left)
	}
}

func TestStrangerCannotHoldTheLock(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can give a file to another account")
	}
	const nobody = 65534
	dir := t.TempDir()
	file := filepath.Join(dir, "cib.xml")
	name := lockName(file)
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o777|os.ModeSticky), os.WriteFile(file, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	asNobody := func(script string) error {
		c := exec.Command("sh", "-c", script, name)
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		return c.Run()
	}
	if err := asNobody(`: >"$0"`); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{name, file, dir} {
		held, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer held.Close()
		if err := syscall.Flock(int(held.Fd()), syscall.LOCK_EX); err != nil {
			t.Fatal(err)
		}
	}
	unlock, err := Lock(file)
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if asNobody(`test -e "$0" && ! test -r "$0" && ! test -w "$0"`) != nil {
		t.Error("an account that may only read the file can open its lock")
	}
}
