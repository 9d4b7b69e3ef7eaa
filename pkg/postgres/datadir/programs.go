package datadir

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// OldestVersion is the first major version that is supported.
const OldestVersion = 14

// Installation is the set of programs of one major version.
type Installation struct {
	Bindir  string
	Version int
}

// bindirs are those of Debian's and PGDG's packages, of RPM distributions, and of a build from source.
var bindirs = []string{"/usr/lib/postgresql/*/bin", "/usr/pgsql-*/bin", "/usr/lib/postgresql[0-9]*/bin", "/usr/bin", "/usr/local/pgsql/bin"}

// Find returns the installation of a major version, or the newest for zero. A bindir that is given is the only candidate.
func Find(version int, bindir string) (Installation, error) {
	candidates := []string{bindir}
	if bindir == "" {
		candidates = nil
		for _, pattern := range bindirs {
			dirs, _ := filepath.Glob(pattern) // the patterns are valid
			candidates = append(candidates, dirs...)
		}
	}
	var best Installation
	var others []string
	for _, dir := range candidates {
		found := Installation{Bindir: dir}
		out, _, _ := realtime.Output(exec.Command(filepath.Join(dir, "postgres"), "--version")) // most candidates have no server
		if _, err := fmt.Sscanf(out, "postgres (PostgreSQL) %d", &found.Version); err != nil {
			continue
		}
		if found.Version >= OldestVersion && (found.Version == version || version == 0) && found.Version > best.Version {
			best = found
		}
		others = append(others, fmt.Sprintf("; %s has version %d", dir, found.Version))
	}
	if best.Version == 0 {
		wanted := strconv.Itoa(version)
		if version < OldestVersion {
			wanted = fmt.Sprint(OldestVersion, " or later")
		}
		if bindir != "" {
			wanted += " in " + bindir
		}
		return best, fmt.Errorf("there is no PostgreSQL server of version %s: install its package, or give the directory of its programs as bindir%s", wanted, strings.Join(others, ""))
	}
	for _, program := range []string{"initdb", "pg_basebackup", "pg_controldata", "pg_ctl", "pg_rewind"} {
		if _, err := exec.LookPath(filepath.Join(best.Bindir, program)); err != nil {
			return Installation{}, fmt.Errorf("%s lacks %s: install the package of PostgreSQL %d that has it", best.Bindir, program, best.Version)
		}
	}
	return best, nil
}

// Dir is the data directory of a server, which need not exist.
type Dir struct {
	Path string
	Installation
	UID, GID int

	user   *user.User
	groups []uint32
}

// Open looks up the server's user. It does not touch the directory.
func Open(path, owner string, programs Installation) (*Dir, error) {
	if path = filepath.Clean(path); !filepath.IsAbs(path) || path == "/" {
		return nil, fmt.Errorf("the data directory %q must be an absolute path below /", path)
	}
	u, err := user.Lookup(owner)
	if err != nil {
		return nil, fmt.Errorf("there is no user %s on this node: install PostgreSQL's package, or name the user that runs it", owner)
	}
	groups, err := u.GroupIds()
	if err != nil {
		return nil, err
	}
	var ids []uint32
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, uint32(id))
	}
	if ids[0] == 0 {
		return nil, errors.New("PostgreSQL does not run as root: name another user")
	}
	return &Dir{Path: path, Installation: programs, UID: int(ids[0]), GID: int(ids[1]), user: u, groups: ids[1:]}, nil
}

// Command prepares one of PostgreSQL's programs to run as the server's user, with none of the caller's environment.
func (d *Dir) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(d.Bindir, program), args...)
	cmd.Dir = "/"
	cmd.Env = []string{"PATH=" + d.Bindir + ":/usr/local/bin:/usr/bin:/bin", "HOME=" + d.user.HomeDir, "USER=" + d.user.Username, "LOGNAME=" + d.user.Username}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(d.UID), Gid: uint32(d.GID), Groups: d.groups}}
	return cmd
}

// AsOwner runs f with the permissions of the server's user, who controls the directories and could otherwise
// lead root to any file by a link. Goroutines that f starts keep root's permissions.
// A process that locks its memory must not call it.
func (d *Dir) AsOwner(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		groups, err := unix.Getgroups()
		if err != nil {
			done <- err
			return
		}
		var owners []int
		for _, g := range d.groups {
			owners = append(owners, int(g))
		}
		uid, gid := os.Geteuid(), os.Getegid()
		if err = errors.Join(unix.Setgroups(owners), setEffective(sysSetresgid, d.GID), setEffective(sysSetresuid, d.UID)); err == nil {
			err = f()
		}
		// A thread that stays locked ends with its goroutine.
		if errors.Join(setEffective(sysSetresuid, uid), setEffective(sysSetresgid, gid), unix.Setgroups(groups)) == nil {
			runtime.UnlockOSThread()
		}
		done <- err
	}()
	return <-done
}

// setEffective changes this thread only, which the library's functions do not offer.
func setEffective(call uintptr, id int) error {
	if _, _, errno := unix.RawSyscall(call, ^uintptr(0), uintptr(id), ^uintptr(0)); errno != 0 {
		return os.NewSyscallError("changing to the server's user", errno)
	}
	return nil
}

func ownerGets[T any](d *Dir, f func() (T, error)) (result T, err error) {
	err = d.AsOwner(func() (err error) {
		result, err = f()
		return err
	})
	return result, err
}

// run waits for a program and returns its output. Lines that give progress go to the function, which may be nil.
func run(cmd *exec.Cmd, progress func(done, total int64)) (string, error) {
	// The program dies with the thread that started it, and so with this process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd.Env = append(cmd.Env, "LC_ALL=C")
	cmd.SysProcAttr.Setpgid, cmd.SysProcAttr.Pdeathsig = true, unix.SIGKILL
	cmd.Cancel = func() error { return unix.Kill(-cmd.Process.Pid, unix.SIGKILL) }
	var out strings.Builder
	cmd.Stdout = &out
	stderr, err := cmd.StderrPipe()
	if err == nil {
		err = realtime.Start(cmd)
	}
	if err != nil {
		return "", err
	}
	var complaints []string
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		var done, total int64
		if _, err := fmt.Sscanf(lines.Text(), "%d/%d kB", &done, &total); err == nil && progress != nil {
			progress(done<<10, total<<10)
		} else if line := strings.TrimSpace(lines.Text()); line != "" {
			complaints = append(slices.Delete(complaints, 0, max(0, len(complaints)-3)), line)
		}
	}
	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", filepath.Base(cmd.Path), err, strings.Join(complaints, "; "))
	}
	return out.String(), nil
}
