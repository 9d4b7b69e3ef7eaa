package daemon

import (
	"fmt"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/node/v1"
)

// renamedLines refuses a haresources in which the unchanged beginning of a line would get other ids,
// and so restart. Names that differ only in punctuation are told apart by their order in the file.
func renamedLines(old, plan *v1.Plan, file string) (ds []diag.Diagnostic) {
	if old == nil || plan == nil {
		return nil
	}
	byFirst := map[string]v1.Line{}
	for _, l := range old.Lines {
		byFirst[l.Resources[0].Text] = l
	}
	for _, l := range plan.Lines {
		was := byFirst[l.Resources[0].Text]
		for i := 0; i < min(len(was.Members), len(l.Members)) && was.Resources[i].Text == l.Resources[i].Text; i++ {
			if was.Members[i] != l.Members[i] {
				ds = append(ds, diag.New(file, l.Line, diag.Error, "keep such lines in their order and add new ones last, or stop all daemons for this edit",
					fmt.Sprintf("%s would be renamed from %s to %s and restart, because another line has nearly the same name", l.Resources[i].Text, was.Members[i], l.Members[i])))
				break
			}
		}
	}
	return ds
}
