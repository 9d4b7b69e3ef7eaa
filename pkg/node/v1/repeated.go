package v1

import (
	"strconv"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/config/haresources"
)

// Reprobe asks to probe a resource again on this node.
type Reprobe struct{ Resource string }

func (Reprobe) effect() {}

// reprobeRepeated follows the stop of a script that another line runs here too, and whose service
// that stop has probably ended. It is only for a stop that no start here follows: two lines would
// otherwise restart each other without end.
func (m *Machine) reprobeRepeated(stop *lrmcore.Op) {
	for _, l := range m.cfg.Plan.Lines {
		for i, id := range l.Members {
			if id != stop.Resource && m.active[id] && m.moving[id] == "" && calls(stop, l.Resources[i]) {
				m.do(Reprobe{id})
			}
		}
	}
}

// calls reports whether an operation is for this script with these arguments.
func calls(op *lrmcore.Op, r haresources.Resource) bool {
	for i, arg := range r.Args {
		if op.Params[strconv.Itoa(i+1)] != arg {
			return false
		}
	}
	return op.Type == r.Script && op.Params[strconv.Itoa(len(r.Args)+1)] == ""
}
