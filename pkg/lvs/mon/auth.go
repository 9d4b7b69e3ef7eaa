package mon

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// auth is who may do what: the file auth.cf.
type auth struct {
	// trusted lets local clients be whom they say.
	trusted  bool
	commands map[string][]string
	// traps are lines HOST USER PASSWORD.
	traps [][3]string
}

// anybody may ask these where there is no file.
var open = []string{"list", "servertime", "version"}

// readAuth reads the file; without one everybody may look, and nobody change anything.
func readAuth(file string, types []string) (*auth, error) {
	a := &auth{trusted: slices.Contains(types, "trustlocal"), commands: map[string][]string{}}
	b, err := bounded.ReadFile(file, bounded.Config)
	if errors.Is(err, fs.ErrNotExist) {
		for _, c := range open {
			a.commands[c] = []string{"all"}
		}
		return a, nil
	}
	if err != nil {
		return nil, fmt.Errorf("authfile: %w", err)
	}
	lines, refusal := diag.ReadLines(file, string(b), diag.FirstWord)
	if refusal != nil {
		return nil, diag.Refusal(refusal)
	}
	section := "command"
	for i, line := range lines {
		line = strings.TrimSpace(line)
		f := strings.Fields(line)
		switch {
		case line == "" || line[0] == '#':
		case line == "command section" || line == "trap section":
			section = f[0]
		case section == "command":
			name, users, ok := strings.Cut(line, ":")
			if !ok {
				return nil, fmt.Errorf("%s:%d: write COMMAND: USER, USER", file, i+1)
			}
			for _, u := range strings.Split(users, ",") {
				a.commands[strings.TrimSpace(name)] = append(a.commands[strings.TrimSpace(name)], strings.TrimSpace(u))
			}
		case len(f) < 1 || len(f) > 3:
			return nil, fmt.Errorf("%s:%d: write HOST USER PASSWORD", file, i+1)
		default:
			f = append(f, "", "")
			a.traps = append(a.traps, [3]string(f[:3]))
		}
	}
	return a, nil
}

// may tells whether a user, "" is one who has not logged in, may give a command.
func (a *auth) may(user, command string) bool {
	users := a.commands[command]
	if user != "" && slices.Contains(users, "!"+user) {
		return false
	}
	return slices.Contains(users, "all") || user != "" && (slices.Contains(users, user) || slices.Contains(users, "AUTH_ANY"))
}

// takes tells whether a trap is taken from a host.
func (a *auth) takes(host, user, password string) bool {
	return slices.ContainsFunc(a.traps, func(t [3]string) bool {
		return (t[0] == "*" || t[0] == host) && (t[1] == "*" || t[1] == user && t[2] == password)
	})
}
