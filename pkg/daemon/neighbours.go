package daemon

import (
	"context"

	"github.com/quorate/quorate/pkg/daemon/neighbour"
	"github.com/quorate/quorate/pkg/node/claim"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// watchNeighbours connects the node core to the service network until ctx ends.
func (d *Daemon) watchNeighbours(ctx context.Context) {
	d.neighbours = neighbour.New(d.log.With("component", "netwatch"))
	d.neighbours.Claimed = func(front string, c claim.Claim) { d.call(func() { d.node.Claimed(front, c) }) }
	d.neighbours.Probed = func(front string, links claim.Links) { d.call(func() { d.node.Probed(front, links) }) }
	go d.neighbours.Run(ctx)
}

func (h *coreHost) Listen(fronts []exclusion.Front) { h.neighbours.Listen(fronts) }
func (h *coreHost) Renew()                          { h.addrs.serve() }

func (h *coreHost) Claim(front string, send claim.Send, rank int) {
	h.neighbours.Claim(front, send, rank)
}
