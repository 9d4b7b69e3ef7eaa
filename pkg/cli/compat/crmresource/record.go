package crmresource

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// record is what the status says of one primitive on one node.
type record struct {
	rsc  pengine.Resource
	node pengine.Node
}

// executed is the name under which nodes execute a primitive.
func executed(r pengine.Resource) string {
	if !r.Unique() && r.Instance() >= 0 {
		return r.XMLID()
	}
	return r.HistoryID()
}

// entry is the content of a record in one status.
type entry struct {
	history *cib.Element      // its lrm_resource, or nil
	counts  map[string]string // its attributes of failures
	locked  bool              // to a node that is down
}

// key finds the record in any status.
func (x record) key() [2]string { return [2]string{executed(x.rsc), x.node.Name()} }

// entries returns those of a status by the keys of their records.
func entries(status *pengine.Result) map[[2]string]entry {
	out := map[[2]string]entry{}
	for _, n := range status.Nodes() {
		for _, h := range n.History().First("lrm_resources").All("lrm_resource") {
			out[[2]string{h.ID(), n.Name()}] = entry{history: h, locked: h.Get("shutdown-lock") != "" && !n.Online()}
		}
		for attribute, v := range n.Attrs() {
			of, _, _ := strings.Cut(attribute, "#")
			name, ok := strings.CutPrefix(of, "fail-count-")
			if !ok {
				name, ok = strings.CutPrefix(of, "last-failure-")
			}
			if !ok {
				continue
			}
			key := [2]string{name, n.Name()}
			e := out[key]
			if e.counts == nil {
				e.counts = map[string]string{}
			}
			e.counts[attribute], out[key] = v, e
		}
	}
	return out
}

// forgotten tells whether a later entry has nothing of an earlier one any more. What
// was found out since may stand in its place, a failure of the same count too.
func forgotten(was, is entry) bool {
	// What is under way is not forgotten.
	ended := slices.ContainsFunc(is.history.All("lrm_rsc_op"), func(op *cib.Element) bool { return !underWay(op) })
	if is.locked || ended && was.history != nil && cib.Equal(was.history, is.history) {
		return false
	}
	return len(is.counts) == 0 || !maps.Equal(is.counts, was.counts) || ended
}

func underWay(op *cib.Element) bool { return op.Get("op-status") == "-1" }

// counted tells whether a later entry has one more failure.
func counted(was, is entry) bool {
	return !maps.Equal(is.counts, was.counts) || is.history != nil && (was.history == nil || !cib.Equal(was.history, is.history))
}

// awaitReplies waits until the status shows what nodes were asked to do with records,
// so that the next command sees it.
func (c *call) awaitReplies(ctx context.Context, n int, asked []record, done func(was, is entry) bool) error {
	if n == 0 {
		return nil
	}
	word := "replies"
	if n == 1 {
		word = "reply"
	}
	c.t.Infof("Waiting for %d %s from the controller\n", n, word)
	c.t.Flush()
	was := entries(c.status)
	// Thousands of answers take their time: only silence is a timeout.
	for len(asked) > 0 {
		open := len(asked)
		some, err := c.await(ctx, time.Now().Add(timeout), func() (bool, error) {
			is := entries(c.status)
			asked = slices.DeleteFunc(asked, func(x record) bool {
				return !c.status.FindNode(x.node.Name()).OK() || done(was[x.key()], is[x.key()])
			})
			return len(asked) < open, nil
		})
		switch {
		case err != nil:
			return err
		case !some:
			return compat.Failed(exitcode.Timeout, "%s has not answered for %s within %v; it may still do it", asked[0].node.Name(), executed(asked[0].rsc), timeout)
		}
	}
	c.t.Infof("%s... got reply (done)\n", strings.Repeat("... got reply\n", n-1))
	return nil
}
