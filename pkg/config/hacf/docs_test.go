package hacf

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/test/generated"
)

const page = "../../../docs/ha.cf.md"

// TestDirectivesPage gives docs/ha.cf.md a row for every directive. Those without effect
// share a row if they have the same reason.
func TestDirectivesPage(t *testing.T) {
	tables, unused := map[string]generated.Table{}, generated.Table{{"Directives", "Note"}}
	for _, d := range directives {
		switch i := slices.IndexFunc(unused, func(row []string) bool { return row[1] == d.Note }); {
		case d.Support == Supported:
			if tables[d.Section] == nil {
				tables[d.Section] = generated.Table{{"Directive", "Default", "Meaning"}}
			}
			tables[d.Section] = append(tables[d.Section], []string{generated.Code(d.Name + " " + d.Syntax), d.Default, d.Summary})
		case i >= 0:
			unused[i][0] += ", " + generated.Code(d.Name)
		default:
			unused = append(unused, []string{generated.Code(d.Name), d.Note})
		}
	}
	tables["Accepted without effect"] = unused
	generated.Tables(t, page, tables)
}

func TestMethodsAreDocumented(t *testing.T) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## authkeys\n")
	for _, m := range link.Methods() {
		if !strings.Contains(section, generated.Code(string(m))) {
			t.Errorf("the method %s is not documented", m)
		}
	}
}
