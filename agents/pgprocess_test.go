package agents

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// realPostgres runs a server on a copy of the template, or on new data without one. It returns the server's processes.
func realPostgres(t *testing.T, bindir, template, data string) (pids []int) {
	t.Helper()
	owner, err := Credential("postgres")
	must(t, err)
	run := func(args ...string) {
		t.Helper()
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: owner}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	if !exists(template) {
		run(bindir+"/initdb", "--no-sync", template)
	}
	run("cp", "-a", template, data)
	run(bindir+"/pg_ctl", "--pgdata", data, "--wait", "--log", data+".log", "--options", "-h '' -k "+data+" -c shared_buffers=1MB", "start")
	for _, p := range pgProcesses() {
		if p.dir == data {
			pids = append(pids, p.pid)
		}
	}
	t.Cleanup(func() {
		for _, pid := range survivors(pids) {
			_ = unix.Kill(pid, unix.SIGKILL)
		}
	})
	if len(pids) < 2 {
		t.Fatalf("the server has the processes %v", pids)
	}
	return pids
}

func survivors(pids []int) []int {
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return !exists(pgProcess{pid: pid}.file("cwd")) })
}

// A server goes on writing to its open files whatever becomes of its directory's name.
func TestPgsqlmsFindsServerWithoutItsDirectory(t *testing.T) {
	needNetwork(t) // for the mount namespace
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	owner, err := Credential("postgres")
	if len(found) == 0 || err != nil {
		t.Skip("SKIPPED: PostgreSQL is not installed")
	}
	base, err := os.MkdirTemp("", "pg") // the directory of t.TempDir is closed to other users
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(base) })
	if err := os.Chown(base, int(owner.Uid), int(owner.Gid)); err != nil {
		t.Skip("SKIPPED: only root can run a server as the user postgres")
	}
	bindir, template := filepath.Dir(found[0]), base+"/template"
	neighbour := realPostgres(t, bindir, template, base+"/neighbour")

	for name, lose := range map[string]func(t *testing.T, data string){
		"renamed": func(t *testing.T, data string) { must(t, os.Rename(data, data+".old")) },
		"replaced": func(t *testing.T, data string) {
			must(t, os.Rename(data, data+".old"))
			must(t, os.Mkdir(data, 0o700))
		},
		"removed": func(t *testing.T, data string) { must(t, os.RemoveAll(data)) },
		"covered": func(t *testing.T, data string) {
			must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
			must(t, unix.Mount("tmpfs", data, "tmpfs", 0, ""))
			t.Cleanup(func() { must(t, unix.Unmount(data, 0)) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			data := filepath.Join(base, name)
			pids, params := realPostgres(t, bindir, template, data), map[string]string{"bindir": bindir, "pgdata": data}
			lose(t, data)
			if rc, out := call(t, "pgsqlms", "monitor", params); rc == ocfNotRunning || rc == 0 {
				t.Errorf("the monitor returns %d, want a failure: %s", rc, out)
			}
			if rc, out := call(t, "pgsqlms", "stop", params); rc != 0 || len(survivors(pids)) > 0 {
				t.Errorf("the stop returns %d and leaves the processes %v: %s", rc, survivors(pids), out)
			}
			if rc, out := call(t, "pgsqlms", "monitor", params); rc != ocfNotRunning {
				t.Errorf("after the stop the monitor returns %d: %s", rc, out)
			}
			if left := survivors(neighbour); len(left) < 2 {
				t.Errorf("of another server's processes %v only %v are left", neighbour, left)
			}
		})
	}
}
