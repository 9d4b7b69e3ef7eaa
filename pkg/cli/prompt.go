package cli

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// terminal returns the descriptor of standard input if a person types there.
func terminal(env *Env) (fd int, ok bool) {
	f, ok := env.Stdin.(*os.File)
	if !ok {
		return 0, false
	}
	return int(f.Fd()), term.IsTerminal(int(f.Fd()))
}

// CanPrompt reports whether there is a person to ask.
func CanPrompt(env *Env) bool {
	_, ok := terminal(env)
	return ok
}

// Confirm asks a person at a terminal before a drastic step. Scripts are not asked.
func Confirm(env *Env, question string) error {
	if _, ok := terminal(env); !ok {
		return nil
	}
	fmt.Fprintf(env.Stderr, "%s [y/N] ", question)
	line, _ := bufio.NewReader(env.Stdin).ReadString('\n')
	if a := strings.ToLower(strings.TrimSpace(line)); a == "y" || a == "yes" {
		return nil
	}
	return exitcode.Errorf(exitcode.Error, "Nothing was changed.")
}

// ConfirmName asks before a step that can destroy data. The answer must be the name, also that of a script.
func ConfirmName(env *Env, question, name string) error {
	fmt.Fprintf(env.Stderr, "%s\nType %s to confirm: ", question, name)
	line, _ := bufio.NewReader(env.Stdin).ReadString('\n')
	if !CanPrompt(env) {
		fmt.Fprintln(env.Stderr)
	}
	if !strings.EqualFold(strings.TrimSpace(line), name) {
		return exitcode.Errorf(exitcode.Error, "Nothing was changed: the answer is not %s. In a script, add --yes.", name)
	}
	return nil
}

// ReadSecret returns standard input without its last line ending. At a terminal it
// prompts for one line and does not echo it.
func ReadSecret(env *Env, question string) (string, error) {
	if fd, ok := terminal(env); ok {
		fmt.Fprint(env.Stderr, question)
		defer fmt.Fprintln(env.Stderr)
		b, err := term.ReadPassword(fd)
		return string(b), err
	}
	if env.Stdin == nil {
		return "", nil
	}
	b, err := io.ReadAll(bounded.Reader(env.Stdin, "standard input", bounded.Config))
	return strings.TrimRight(diag.Decode(string(b)), "\r\n"), err
}
