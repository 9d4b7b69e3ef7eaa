package lrm

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestStopOfPgsqlEndsTheBackendsInItsDataDirectory(t *testing.T) {
	t.Run("through a link", func(t *testing.T) { stopPgsql(t, func(string) error { return nil }) })
	t.Run("the link has gone", func(t *testing.T) { stopPgsql(t, os.RemoveAll) })
}

func stopPgsql(t *testing.T, change func(link string) error) {
	r := newRig(t, nil)
	r.script("pgsql", "exit 0")
	data, link, program := t.TempDir(), filepath.Join(r.root, "data"), filepath.Join(r.root, "postgres")
	for name, target := range map[string]string{link: data, program: "/bin/sleep"} {
		if err := os.Symlink(target, name); err != nil {
			t.Fatal(err)
		}
	}
	launch := func(program, dir string) int {
		c := exec.CommandContext(t.Context(), program, "1000")
		c.Dir = dir
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		go func() { _ = c.Wait() }() // it ends by a signal
		return c.Process.Pid
	}
	backend, otherServer, otherProgram := launch(program, data), launch(program, r.root), launch("/bin/sleep", data)
	for _, name := range []string{"start", "stop"} {
		o := op("pgsql", name)
		o.Params = map[string]string{"pgdata": link + "/"}
		if res := r.do(o); !res.Succeeded() {
			t.Fatalf("%+v", res)
		}
		if err := change(link); err != nil {
			t.Fatal(err)
		}
	}
	if alive(backend) || !alive(otherServer) || !alive(otherProgram) {
		t.Errorf("alive: the backend %t, another server %t, another program %t", alive(backend), alive(otherServer), alive(otherProgram))
	}
}
