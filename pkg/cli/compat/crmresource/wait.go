package crmresource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// The time between two looks at a cluster that settles grows from firstPoll to lastPoll.
const (
	firstPoll = 5 * time.Millisecond
	lastPoll  = 500 * time.Millisecond
)

// settleTimeout is how long --wait and --restart wait without --timeout.
const settleTimeout = time.Hour

// patience is what --timeout allows, or else the usual.
func (c *call) patience(usual time.Duration) (time.Duration, error) {
	d, err := cib.ParseInterval(cmp.Or(c.limit, "0"))
	if err != nil {
		return 0, compat.Usage("Error parsing option -T: %q is no time", c.limit)
	}
	return cmp.Or(d, usual), nil
}

// await reads the document again and again until something is so, and tells whether it
// was before the time was over. Nothing happens in a file, which is read once.
func (c *call) await(ctx context.Context, until time.Time, so func() (bool, error)) (bool, error) {
	for pause := firstPoll; ; pause = min(2*pause, lastPoll) {
		// On a busy machine a look takes long, and tells of the time when it began.
		last := time.Now().After(until)
		if c.live {
			if err := c.load(ctx); err != nil {
				return false, err
			}
		}
		if ok, err := so(); ok || err != nil || !c.live || last {
			return ok, err
		}
		select {
		case <-time.After(min(pause, time.Until(until))):
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}

// pending returns what the cluster has still to do or to end, one line an action: all of
// it, or with names what concerns those primitives.
func (c *call) pending(names map[string]bool) (out []string, err error) {
	res, err := schedule(c.root, pengine.Options{LocalOnly: c.live})
	if err != nil {
		return nil, err
	}
	for _, a := range slices.Backward(res.Graph.Actions) {
		if !c.partial && a.Kind != pengine.PseudoEvent && !health.AtItsTime(a) && (names == nil || a.Primitive != nil && names[a.Primitive.ID]) {
			out = append(out, fmt.Sprintf("\tAction %d: %s\ton %s", a.ID, cmp.Or(a.InternalKey, a.Key), a.Node))
		}
	}
	for _, instances := range health.Primitives(res) {
		for _, node := range health.Unreleased(instances) {
			if names == nil {
				out = append(out, fmt.Sprintf("\tMay still run: %s\ton %s", instances[0].XMLID(), node))
			}
		}
	}
	// What is under way is in no plan any more.
	for _, n := range res.Nodes() {
		for _, r := range n.History().First("lrm_resources").All("lrm_resource") {
			for _, op := range r.All("lrm_rsc_op") {
				if c.live && n.Online() && underWay(op) && op.Get("interval") == "0" && (names == nil || names[r.ID()]) {
					out = append(out, fmt.Sprintf("\tUnder way: %s\ton %s", op.Get("operation_key"), n.Name()))
				}
			}
		}
	}
	return out, nil
}

// transition returns a line if the DC is in one: of an operation that has just begun the
// status tells nothing yet. Who cannot or may not ask goes by the status alone.
func (c *call) transition(ctx context.Context) []string {
	dc := c.status.FindNode(c.root.Get("dc-uuid"))
	name := ""
	switch {
	case c.partial:
		time.Sleep(lastPoll / 4) // for the DC to take up a change that was just made
		if r, err := c.request(ctx, &client.Request{Verb: client.VerbStatus}); err == nil && r.Status != nil {
			name = r.Status.View.DC // if it is hidden, the daemon asks the DC
		}
	case dc.OK():
		name = dc.Name()
	default:
		return nil
	}
	resp, err := c.request(ctx, &client.Request{Verb: client.VerbController, Node: name})
	if err != nil || resp.Text == "S_IDLE" {
		return nil
	}
	return []string{fmt.Sprintf("\tUnder way: %s\ton %s", resp.Text, cmp.Or(name, "the DC"))}
}

// wait waits until the cluster has nothing more to do.
func (c *call) wait(ctx context.Context) error {
	limit, err := c.patience(settleTimeout)
	if err != nil {
		return err
	}
	var left []string
	settled, err := c.await(ctx, time.Now().Add(limit), func() (bool, error) {
		left, err = c.pending(nil)
		if len(left) == 0 && c.live {
			left = c.transition(ctx)
		}
		return len(left) == 0, err
	})
	if settled || err != nil {
		return err
	}
	c.t.Infof("Pending actions:\n%s\n", strings.Join(left, "\n"))
	return compat.Plain(exitcode.Timeout)
}
