package pcmkimport

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// environmentFiles are where distributions set the variables of Pacemaker's service, which agents inherit.
var environmentFiles = []string{"/etc/default/pacemaker", "/etc/sysconfig/pacemaker"}

// lostVariables names the variables of a file that agents will lack. Their values may be secrets.
func lostVariables(file string) (findings []diag.Diagnostic) {
	text, err := bounded.ReadFile(file, bounded.Config)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []diag.Diagnostic{diag.New(file, 0, diag.Warning, "look in it for variables that agents need", err.Error())}
	}
	for i, line := range diag.Lines(string(text)) {
		name, _, assigns := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		if assigns && !strings.ContainsAny(name, "#; \t") && !strings.HasPrefix(name, "PCMK_") && name != "VALGRIND_OPTS" {
			findings = append(findings, diag.New(file, i+1, diag.Warning, "if one needs it, add to ha.cf: env agent."+name+"=VALUE", "agents no longer get the variable "+name))
		}
	}
	return findings
}
