package daemon

import (
	"fmt"
	"strings"
	"time"
	"uuid"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// changeVoter serves VerbVoter. The change goes to the DC like an edit.
func (d *Daemon) changeVoter(who apiserver.Caller, req *client.Request, reply nodecore.Reply) {
	if req.Voter == nil || req.Voter.Name == "" {
		reply(exitcode.Usage, "the change of the electorate names no node")
		return
	}
	c := *req.Voter
	c.Name = strings.ToLower(c.Name)
	d.log.Info(fmt.Sprintf("%s (pid %d) of %s asks to %s", who.Program, who.PID, who.User, voterChange(c)), "component", "ccm")
	id := req.RequestID
	if id == "" {
		id = uuid.New().String()
	}
	d.edits.EditWithin(time.Now(), d.voterBound(), id, nodecore.EncodeVoter(c), reply)
}

// voterBound is how long a change of the electorate may take: it waits until no
// lost node can hold a right to run any more.
func (d *Daemon) voterBound() time.Duration { return nodecore.EditTimeout + 2*d.info.takeover }

// voterChange puts a change into words.
func voterChange(c agree.VoterChange) string {
	switch {
	case c.Remove:
		return "remove " + c.Name + " from the cluster"
	case c.Arbiter:
		return fmt.Sprintf("add the arbiter %s with %d votes", c.Name, c.Weight)
	}
	return fmt.Sprintf("give %s %d votes", c.Name, c.Weight)
}
