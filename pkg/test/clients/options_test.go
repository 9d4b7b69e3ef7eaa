package clients

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// known are the commands whose help names their options.
var known = fields(`attrd_updater cibadmin crm_attribute crm_diff crm_error crm_failcount crm_master crm_mon crm_node crm_report
	crm_resource crm_rule crm_shadow crm_simulate crm_standby crm_ticket crm_verify crmadmin iso8601 stonith_admin`)

// silent are options of crm_report that take a value, of which its help does not tell.
var silent = fields("--cts-log -D --max-depth -e --rsh -p -L")

// option is a line of a help page that names one: its letter, its name, and "=" or a
// word if it takes a value.
var option = regexp.MustCompile(`(?m)^\s+(-[^-\s,=])?,?\s*(--[a-z][\w-]*)?(\[?=| [A-Z]{2,})?`)

// unknown is what a parser says of an option that it does not have.
var unknown = regexp.MustCompile(`[Uu]nknown (option|flag|shorthand)`)

// TestOptions reads the help of Debian's commands: ours must know each option that it
// names. What an option does is compared in other tests.
func TestOptions(t *testing.T) {
	if _, err := os.Stat(filepath.Join(theirs, "crm_mon")); err != nil {
		t.Skipf("SKIPPED: Debian's pacemaker-cli-utils is not installed: %v", err)
	}
	data, err := os.ReadFile("testdata/rich.xml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	all := 0
	for _, name := range known {
		// crm_node comes with the package pacemaker, not with pacemaker-cli-utils.
		if _, err := os.Stat(filepath.Join(theirs, name)); err != nil {
			t.Logf("SKIPPED %s: Debian's command is not installed: %v", name, err)
			continue
		}
		help := run(t, theirs, file, []string{name, "--help-all"}, "")
		if help.Code != 0 || strings.Contains(help.Stderr, "unrecognized") {
			help = run(t, theirs, file, []string{name, "--help"}, "")
		}
		// One call takes all of them; the help ends it before it does anything.
		together := []string{name}
		calls := [][]string{}
		for _, m := range option.FindAllStringSubmatch(help.Stdout+help.Stderr, -1) {
			for _, o := range m[1:3] {
				switch {
				case o == "":
					continue
				case o == "-?" || o == "-$" || o == "--version" || strings.HasPrefix(o, "--help"):
					calls = append(calls, []string{name, o}) // which ends a call, too
				case m[3] != "" && m[3] != "[=", slices.Contains(silent, o):
					together = append(together, o, "1")
				default:
					together = append(together, o)
				}
				all++
			}
		}
		for _, words := range append(calls, append(together, "--help")) {
			got := run(t, tools, file, words, "")
			if text := got.Stdout + got.Stderr; got.Code != 0 || unknown.MatchString(text) {
				t.Errorf("%s: exit code %d\n%s", strings.Join(words, " "), got.Code, text)
			}
		}
	}
	if t.Logf("%d options", all); all < 500 {
		t.Errorf("only %d options were found in the help of Debian's commands", all)
	}
}
