package program

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/generated"
)

// TestCommandsPage gives docs/commands.md every command that the help lists.
func TestCommandsPage(t *testing.T) {
	table := generated.Table{{"Purpose", "Commands"}}
	for _, e := range topLevel() {
		if e.group.title == "" {
			continue
		}
		title, _, _ := strings.Cut(strings.TrimSuffix(e.group.title, ":"), " (")
		if i := slices.IndexFunc(table, func(row []string) bool { return row[0] == title }); i >= 0 {
			table[i][1] += ", " + generated.Code(e.name)
		} else {
			table = append(table, []string{title, generated.Code(e.name)})
		}
	}
	generated.Tables(t, "../../../docs/commands.md", map[string]generated.Table{"All commands": table})
}
