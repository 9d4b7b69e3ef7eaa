package lvsimport

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/internal/bounded"
	"github.com/quorate/quorate/pkg/internal/runnable"
	"github.com/quorate/quorate/pkg/lazyre"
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

// controlling matches the usual commands that start, stop or signal keepalived. Signal 0 only looks.
var (
	controlling = lazyre.Pattern{Expr: `\bsystemctl\b[^;|&]*\b(stop|kill|start|restart)\b[^;|&]*\bkeepalived\b|\bkeepalived(\.service)?\s+(stop|start|restart)\b|\b(p?kill|killall)\s[^;&]*\bkeepalived(\.pid|[^\w/.-]|$)|\bkeepalived\b.*\bxargs\s+kill\b`}
	looking     = lazyre.Pattern{Expr: `^\s*#|kill(all)?\s+(-s\s*|-)0\s`}
)

// controlsKeepalived names the place where a command, or a script that it names, starts or stops keepalived.
func (Host) controlsKeepalived(words []string) string {
	controls := func(line string) bool {
		return strings.Contains(line, "keepalived") && controlling.Get().MatchString(line) && !looking.Get().MatchString(line)
	}
	if controls(strings.Join(words, " ")) {
		return "the command"
	}
	program, _ := runnable.Find(fromRoot(words[0]), servicePath)
	files := []string{program}
	if slices.Contains([]string{"sh", "bash", "dash", "python", "python3", "perl"}, filepath.Base(program)) {
		files = strings.Fields(strings.Join(words[1:], " "))
	}
	for _, file := range files[:min(len(files), 4)] {
		if info, err := os.Stat(file); err != nil || !filepath.IsAbs(file) || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxScript {
			continue
		}
		text, _ := bounded.ReadFile(file, maxScript)
		if i := slices.IndexFunc(strings.Split(string(text), "\n"), controls); i >= 0 && !slices.Contains(text, 0) {
			return fmt.Sprintf("line %d of %s", i+1, file)
		}
	}
	return ""
}

// maxScript is the size of the largest script that is searched.
const maxScript = 1 << 16
