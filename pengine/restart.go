package pengine

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// RestartAttribute is the meta attribute of a primitive that holds a [Restart].
const RestartAttribute = "restart.request"

// Restart asks for one restart of a primitive on a node. It names the operations that were the last there, so the
// stop itself ends it: whoever has asked may disappear at any moment, and the resource is still started again.
type Restart struct {
	Node string
	// Until ends a request that the cluster could not carry out, so that it surprises nobody later.
	Until time.Time
	// After are the transition keys of those operations, one for each instance.
	After []string
}

func (q Restart) String() string {
	return fmt.Sprintf("%s %d %s", q.Node, q.Until.Unix(), strings.Join(q.After, " "))
}

// ParseRestart is the inverse of String. Any other text gives the zero Restart, which asks for nothing.
func ParseRestart(text string) Restart {
	f := strings.Fields(text)
	if len(f) < 3 {
		return Restart{}
	}
	until, err := strconv.ParseInt(f[1], 10, 64)
	if err != nil {
		return Restart{}
	}
	return Restart{f[0], time.Unix(until, 0), f[2:]}
}

// LastOperation returns the entry of an lrm_resource that tells how the instance came to its state, or nil.
func LastOperation(history *cib.Element) *cib.Element {
	var ops []*opEntry
	for _, e := range history.All("lrm_rsc_op") {
		if h := readOp(e); h.interval == 0 && h.task != "notify" {
			ops = append(ops, h)
		}
	}
	if sortOps(ops); len(ops) == 0 {
		return nil
	}
	return ops[len(ops)-1].xml
}

// Awaits reports whether the instance with that lrm_resource has yet to stop. A demotion is only the
// first step of that, and the new score that an agent sets with it has the rest planned anew.
func (q Restart) Awaits(history *cib.Element) bool {
	last := LastOperation(history)
	return slices.Contains(q.After, last.Get("transition-key")) || last.Get("operation") == tDemote
}

// restartIfAsked plans a requested restart like one for changed parameters.
func (s *scheduler) restartIfAsked(r *resource, n *node, history *cib.Element) {
	if q := ParseRestart(r.meta[RestartAttribute]); q.Node == n.uname && s.now.Before(q.Until) && r.is(rManaged) && q.Awaits(history) && !s.restartMustWait(r, n) {
		s.newAction(r, tStart, 0, nil, false).setReason("a request", true)
	}
}
