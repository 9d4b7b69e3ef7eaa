package hacf

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm/link"
)

// docs/ha.cf.md has every directive in the right section with its default, every
// method of authkeys, and nothing else.
func TestDocumentation(t *testing.T) {
	text, err := os.ReadFile("../../../docs/ha.cf.md")
	if err != nil {
		t.Fatal(err)
	}
	type row struct{ section, second string }
	rows, section := map[string]row{}, ""
	quoted := regexp.MustCompile("`([^` ]+)[^`]*`")
	for line := range strings.Lines(string(text)) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			section = strings.TrimSpace(title)
		}
		if cells := strings.Split(strings.ReplaceAll(line, `\|`, ""), "|"); len(cells) > 3 {
			for _, m := range quoted.FindAllStringSubmatch(cells[1], -1) {
				rows[m[1]] = row{section, strings.TrimSpace(cells[2])}
			}
		}
	}
	for _, d := range Directives() {
		switch r, ok := rows[d.Name]; {
		case !ok:
			t.Errorf("%s is not documented", d.Name)
		case (d.Support != Supported) != (r.section == "Accepted without effect"):
			t.Errorf("%s does not belong under %q", d.Name, r.section)
		case d.Support == Supported && r.second != d.Default:
			t.Errorf("the default of %s is %q, not %q", d.Name, d.Default, r.second)
		}
		delete(rows, d.Name)
	}
	for _, m := range link.Methods() {
		if rows[string(m)].section != "authkeys" {
			t.Errorf("the method %s is not documented", m)
		}
		delete(rows, string(m))
	}
	for name := range rows {
		t.Errorf("%s is documented but does not exist", name)
	}
}
