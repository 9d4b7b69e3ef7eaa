package crmresource

import (
	"context"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// fail pretends that the resource failed on a node: the failure is counted there, and
// the cluster recovers.
func (c *call) fail(ctx context.Context) error {
	switch {
	case c.rsc.Kind() != pengine.Primitive:
		c.t.Say("We can only process primitive resources, not %s", c.id)
		return compat.Plain(exitcode.Software)
	case !c.live:
		return compat.Failed(exitcode.Disconnect, "Error connecting to the controller: a failure can be pretended in a running cluster only")
	case !c.at.Online():
		c.t.Say("Node %s is not online", c.node)
		return compat.Plain(exitcode.Disconnect)
	}
	agent := c.rsc.Class() + ":" + c.rsc.Provider() + ":" + c.rsc.Type()
	if _, err := c.request(ctx, &client.Request{Verb: client.VerbFail, Resource: executed(c.rsc), Node: c.node, Agent: agent}); err != nil {
		return err
	}
	return c.awaitReplies(ctx, 1, []record{{c.rsc, c.at}}, counted)
}
