package crmmon

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/health"
)

// externalTimeout is how long the external agent may take for one event.
const externalTimeout = 30 * time.Second

// external is the program of --external-agent, and what it was told.
type external struct {
	program, recipient string
	// fencing has it told of that too.
	fencing bool
	// seen are the operations of the last picture, nil before the first; next is the
	// least index of a fencing operation that is news.
	seen map[[4]string]bool
	next uint64
}

// tell runs the program for each operation that has ended since the last picture;
// what the first one shows is not news.
func (x *external) tell(ctx context.Context, root *cib.Element, events []fencing.Event) {
	first, seen := x.seen == nil, map[[4]string]bool{}
	for _, n := range root.First("status").All("node_state") {
		for _, r := range n.Path("lrm", "lrm_resources").All("lrm_resource") {
			for _, op := range pengine.ByAge(r.All("lrm_rsc_op")) {
				key := [4]string{n.ID(), r.ID(), op.Get("call-id"), op.Get("transition-magic")}
				if rec := health.RecordOf(op); !first && !x.seen[key] && !seen[key] && rec.Status >= 0 {
					x.run(ctx, n.Get("uname"), r.ID(), described(rec), rec)
				}
				seen[key] = true
			}
		}
	}
	x.remember(seen)
	for _, e := range slices.Backward(events) {
		if x.fencing && !first && e.Status != fencing.Pending && e.Index >= x.next {
			rec, word := health.Record{Task: "st_notify_fence"}, "OK"
			if e.Status == fencing.Failed {
				rec.RC, word = 1, e.Reason
			}
			x.run(ctx, e.Target, "", fmt.Sprintf("Operation %s of %s by %s for %s@%s: %s", e.Action, e.Target, e.Delegate, e.Client, e.Origin, word), rec)
		}
	}
	x.next = max(x.next, fencing.Next(events))
}

// described is the word for how an operation has ended.
func described(rec health.Record) string {
	switch {
	case rec.Status != 0:
		return pengine.StatusText(rec.Status)
	case rec.RC == rec.Target:
		return "OK"
	}
	return pengine.ResultText(rec.RC)
}

// remember keeps what a picture shows, and what was seen of nodes of which it shows
// nothing: a new DC gathers the histories anew, and they are no news then.
func (x *external) remember(seen map[[4]string]bool) {
	shown := map[string]bool{}
	for key := range seen {
		shown[key[0]] = true
	}
	for key := range x.seen {
		if !shown[key[0]] {
			seen[key] = true
		}
	}
	x.seen = seen
}

// run executes the program for one operation.
func (x *external) run(ctx context.Context, node, resource, desc string, rec health.Record) {
	ctx, cancel := context.WithTimeout(ctx, externalTimeout)
	defer cancel()
	c := exec.CommandContext(ctx, x.program)
	c.Env = append(os.Environ(), "CRM_notify_recipient="+x.recipient, "CRM_notify_node="+node, "CRM_notify_rsc="+resource,
		"CRM_notify_task="+rec.Task, "CRM_notify_desc="+desc, "CRM_notify_rc="+strconv.Itoa(rec.RC),
		"CRM_notify_target_rc="+strconv.Itoa(rec.Target), "CRM_notify_status="+strconv.Itoa(rec.Status))
	_ = c.Run() // what a notification program does is its own affair
}
