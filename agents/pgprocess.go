package agents

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// pgProcess is a process of any PostgreSQL server.
type pgProcess struct {
	pid int
	// dir is the present name of its working directory, which the kernel knows without asking the storage.
	dir string
	// opaque tells that dir cannot be seen, as without CAP_SYS_PTRACE in a container.
	opaque bool
	// given is the data directory on its command line. Only a postmaster has one.
	given string
	// foreign tells that it runs in a container, where the same names mean other files.
	foreign bool
}

func (p pgProcess) file(name string) string { return fmt.Sprintf("/proc/%d/%s", p.pid, name) }

// readPgProcess reports false for another program, and for a process that has ended.
func readPgProcess(pid int) (pgProcess, bool) {
	p := pgProcess{pid: pid}
	if name, _ := os.ReadFile(p.file("comm")); string(name) != "postgres\n" && string(name) != "postmaster\n" {
		return p, false
	}
	dir, err := os.Readlink(p.file("cwd"))
	if errors.Is(err, fs.ErrNotExist) {
		return p, false
	}
	p.dir, p.opaque = strings.TrimSuffix(dir, " (deleted)"), err != nil
	line, _ := os.ReadFile(p.file("cmdline")) // it is empty while the process ends
	args := strings.Split(string(line), "\x00")
	// "postgres -C" only prints a setting.
	if i := slices.Index(args, "-D"); i > 0 && i+1 < len(args) && !slices.Contains(args, "-C") {
		p.given = filepath.Clean(args[i+1])
	}
	own, _ := os.Readlink("/proc/self/ns/pid")
	ns, err := os.Readlink(p.file("ns/pid"))
	p.foreign = err == nil && ns != own
	return p, true
}

func pgProcesses() (all []pgProcess) {
	procs, _ := filepath.Glob("/proc/[0-9]*")
	for _, proc := range procs {
		pid, _ := strconv.Atoi(filepath.Base(proc)) // the pattern has chosen numbers
		if p, ok := readPgProcess(pid); ok {
			all = append(all, p)
		}
	}
	return all
}

// processes returns the server's processes, which all work in the data directory, and whether
// the postmaster is among them. The pid file alone may be from before a reboot. The directory alone
// is not enough either: a server goes on writing when that is renamed or hidden by a mount.
func (s pgServer) processes() (running bool, all []int) { return pgProcessesIn(s.data()) }

func pgProcessesIn(data string) (running bool, all []int) {
	dir, _ := os.Stat(data)                                     // nothing is the same file as a missing one
	text, _ := readNamed(filepath.Join(data, "postmaster.pid")) // the command line may still name the postmaster
	postmaster, _, _ := strings.Cut(string(text), "\n")
	started := func(p pgProcess) bool { return p.given == data && !p.foreign }
	procs, names := pgProcesses(), []string{data}
	for _, p := range procs {
		if started(p) && !p.opaque {
			names = append(names, p.dir)
		}
	}
	for _, p := range procs {
		named := strconv.Itoa(p.pid) == postmaster
		cwd, _ := os.Stat(p.file("cwd"))
		if started(p) || os.SameFile(cwd, dir) || !p.foreign && slices.Contains(names, p.dir) || named && p.opaque {
			running, all = running || named || started(p), append(all, p.pid)
		}
	}
	return running, all
}

// kill ends what is left of the server.
func (s pgServer) kill(ctx context.Context) error {
	var left []int
	if !until(ctx, 10*time.Second, 20*time.Millisecond, func() bool {
		// In a renamed directory the others are found only through the postmaster, which may end first.
		_, found := s.processes()
		left = slices.DeleteFunc(left, func(pid int) bool {
			_, alive := readPgProcess(pid)
			return !alive || slices.Contains(found, pid)
		})
		left = append(left, found...)
		for _, pid := range left {
			_ = unix.Kill(pid, unix.SIGKILL) // gone already is as good
		}
		return len(left) == 0
	}) {
		return fmt.Errorf("the processes %v of %s do not end although killed", left, s.data())
	}
	return nil
}
