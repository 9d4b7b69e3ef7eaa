package importfile

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
)

// Membership sorts the lines of an ha.cf into the keys of the file. Links stay lines of ha.cf,
// because a ucast line does not say whose address it has.
func Membership(env *cli.Env, text string) (m clusterfile.Membership) {
	for i, line := range diag.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		name, value := strings.ToLower(words[0]), strings.Join(words[1:], " ")
		switch line = strings.Join(words, " "); name {
		case "node":
			for _, node := range strings.Fields(strings.ToLower(strings.ReplaceAll(value, ",", " "))) {
				if !slices.ContainsFunc(m.Nodes, func(n clusterfile.Member) bool { return n.Name == node }) {
					m.Nodes = append(m.Nodes, clusterfile.Member{Name: node})
				}
			}
		case "keepalive", "warntime", "deadtime", "address_deadtime", "initdead":
			m.Timers = append(slices.DeleteFunc(m.Timers, func(p edit.Pair) bool { return p.Name == name }), edit.Pair{Name: name, Value: value})
		case "crm", "pacemaker", "auto_failback", "nice_failback", "stonith", "stonith_host":
			// A cluster file implies a CIB, and the import has put these settings there.
		default:
			if (mask.Masker{}).Text(line) != line {
				Note(env, "line %d of ha.cf (%s) seems to hold a secret, and is not in the file", i+1, name)
			} else {
				m.Directives = append(m.Directives, line)
			}
		}
	}
	return m
}
