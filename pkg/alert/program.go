package alert

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/sys/realtime"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// SearchPath is the PATH of every program that an alert runs.
const SearchPath = "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

// run executes a program, and kills its process group when ctx ends.
func run(ctx context.Context, account *syscall.Credential, input []byte, env []string, path string, args ...string) error {
	cmd := exec.CommandContext(ctx, path, args...)
	out := &lastLine{}
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = "/", append(env, SearchPath), bytes.NewReader(input), out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: account}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	err := realtime.Run(cmd)
	if err == nil || errors.Is(err, exec.ErrWaitDelay) { // it succeeded, and left a child running
		return nil
	}
	// The kernel says "no such file" of a script whose interpreter is missing.
	if cause := runnable.Check(path, SearchPath); cause != nil {
		return cause
	}
	if said := out.String(); said != "" {
		return fmt.Errorf("%s: %w: %s", path, err, said)
	}
	return fmt.Errorf("%s: %w", path, err)
}

// lastLine keeps the end of a program's output, however much it writes.
type lastLine struct{ tail []byte }

func (l *lastLine) Write(p []byte) (int, error) {
	l.tail = append(l.tail, p...)
	l.tail = l.tail[max(0, len(l.tail)-4096):]
	return len(p), nil
}

func (l *lastLine) String() string {
	text := strings.TrimSpace(string(l.tail))
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// Needs returns the program that a target runs, or "".
func (t Target) Needs() string {
	switch {
	case t.Kind == Program:
		return t.To
	case t.Kind == Mail && t.Server == "":
		return sendmail
	}
	return ""
}

// Programs finds out whether an account can execute programs, without executing them.
// It is cheap to ask often. It is for one goroutine.
type Programs struct{ known map[string]permitted }

// permitted is the state of a file when it was found executable.
type permitted struct {
	changed syscall.Timespec
	at      time.Time
}

// Check returns why the account cannot execute a file.
func (p *Programs) Check(ctx context.Context, path, user string, account *syscall.Credential) error {
	fi, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && path == sendmail:
		return fmt.Errorf("%s does not exist; install a mail server, or add the alert with --smtp", path)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not exist; install it on every node", path)
	case err != nil:
		return err
	case !fi.Mode().IsRegular():
		return fmt.Errorf("%s is not a file", path)
	}
	changed := fi.Sys().(*syscall.Stat_t).Ctim
	if k := p.known[path]; k.changed == changed && time.Since(k.at) < time.Minute {
		return runnable.Check(path, SearchPath)
	}
	// Only the kernel knows what directories, ACLs and mount options allow. A script must be
	// readable too; a binary need not be.
	test := `test -x "$1"`
	if isScript(path) {
		test += ` && test -r "$1"`
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	err = run(ctx, account, nil, nil, "/bin/sh", "-c", test, "sh", path)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return fmt.Errorf("%s cannot execute %s, which has mode %o; give it and its directories mode 755", user, path, fi.Mode().Perm())
	} else if err != nil {
		return fmt.Errorf("%s cannot be checked: %w", path, err)
	}
	if p.known == nil {
		p.known = map[string]permitted{}
	}
	p.known[path] = permitted{changed, time.Now()}
	return runnable.Check(path, SearchPath)
}

func isScript(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var magic [2]byte
	n, _ := f.Read(magic[:])
	return string(magic[:n]) == "#!"
}
