package resource

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/tool"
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

// history is its lrm_resource in some status of the node, or nil.
func (x record) history(n pengine.Node) *cib.Element {
	if list := n.History().First("lrm_resources"); list != nil {
		name := executed(x.rsc)
		if i := slices.IndexFunc(list.Children, func(e *cib.Element) bool { return e.ID() == name }); i >= 0 {
			return list.Children[i]
		}
	}
	return nil
}

// counts are its attributes of failures in some status of the node.
func (x record) counts(n pengine.Node) map[string]string {
	out, name := map[string]string{}, executed(x.rsc)
	for k, v := range n.Attrs() {
		if of, _, _ := strings.Cut(k, "#"); of == "fail-count-"+name || of == "last-failure-"+name {
			out[k] = v
		}
	}
	return out
}

// forgotten tells whether a later status of the node has nothing of the record any
// more. What was found out since may stand in its place, a failure of the same count too.
func (x record) forgotten(now pengine.Node) bool {
	was, is := x.history(x.node), x.history(now)
	// What is under way is not forgotten.
	ended := slices.ContainsFunc(is.All("lrm_rsc_op"), func(op *cib.Element) bool { return !underWay(op) })
	if locked := is.Get("shutdown-lock") != "" && !now.Online(); locked || ended && was != nil && cib.Equal(was, is) {
		return false
	}
	counts := x.counts(now)
	return len(counts) == 0 || !maps.Equal(counts, x.counts(x.node)) || ended
}

func underWay(op *cib.Element) bool { return op.Get("op-status") == "-1" }

// counted tells whether a later status of the node has one more failure.
func (x record) counted(now pengine.Node) bool {
	was, is := x.history(x.node), x.history(now)
	return !maps.Equal(x.counts(now), x.counts(x.node)) || is != nil && (was == nil || !cib.Equal(was, is))
}

// awaitReplies waits until the status shows what nodes were asked to do with records,
// so that the next command sees it.
func (c *call) awaitReplies(ctx context.Context, n int, asked []record, done func(record, pengine.Node) bool) error {
	if n == 0 {
		return nil
	}
	word := "replies"
	if n == 1 {
		word = "reply"
	}
	c.t.Infof("Waiting for %d %s from the controller\n", n, word)
	c.t.Flush()
	all, err := c.await(ctx, time.Now().Add(timeout), func() (bool, error) {
		asked = slices.DeleteFunc(asked, func(x record) bool {
			now := c.status.FindNode(x.node.Name())
			return !now.OK() || done(x, now)
		})
		return len(asked) == 0, nil
	})
	switch {
	case err != nil:
		return err
	case !all:
		return tool.Failed(cli.ExitTimeout, "%s has not answered for %s within %v; it may still do it", asked[0].node.Name(), executed(asked[0].rsc), timeout)
	}
	c.t.Infof("%s... got reply (done)\n", strings.Repeat("... got reply\n", n-1))
	return nil
}
