package lvsimport

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/sys/runnable"
)

// Host is the machine that a keepalived.conf is from. Scripts and accounts are looked up
// on the one that imports it.
type Host struct {
	Node string
	// ConfigID selects the file's @ lines.
	ConfigID string
	// Own tells that this process sees what keepalived saw: it is root on that machine.
	Own bool
}

// servicePath is where a service of systemd looks for programs.
const servicePath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

func (Host) hasUser(name string) bool {
	_, err := user.Lookup(name)
	return err == nil
}

// fromRoot resolves a relative path as a daemon does, whose directory is /.
func fromRoot(program string) string {
	if strings.Contains(program, "/") {
		return filepath.Join("/", program)
	}
	return program
}

// unusable returns why keepalived would not run a program. With rootsOnly, nobody else may be able to replace it.
func (Host) unusable(program string, rootsOnly bool) error {
	if err := runnable.Check(fromRoot(program), "PATH="+servicePath); err != nil || !rootsOnly {
		return err
	}
	file, _ := runnable.Find(fromRoot(program), servicePath)
	target, _ := filepath.EvalSymlinks(file)
	for _, path := range []string{file, target} {
		for ; len(path) > 1; path = filepath.Dir(path) {
			if info, err := os.Stat(path); err == nil && othersMayWrite(info) {
				return fmt.Errorf("enable_script_security forbids root to run %s, because others may write to %s", program, path)
			}
		}
	}
	return nil
}

func othersMayWrite(info os.FileInfo) bool {
	owner, mode := info.Sys().(*syscall.Stat_t), info.Mode()
	sticky := mode.IsDir() && mode&os.ModeSticky != 0
	return owner.Uid != 0 || !sticky && (mode&0o002 != 0 || mode&0o020 != 0 && owner.Gid != 0)
}
