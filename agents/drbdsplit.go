package agents

import (
	"context"
	"time"
)

// ignoresPeers tells whether this secondary does not know its data to be old, and has given up on all
// its peers or calls them outdated. One whose primary has just failed does neither.
func (s *drbdState) ignoresPeers() bool {
	for _, p := range s.peers {
		if p.connection == "Connected" || p.connection != "StandAlone" && !all(p.disks, "Outdated") {
			return false
		}
	}
	return s.role == "Secondary" && (all(s.disks, "UpToDate") || all(s.disks, "Consistent"))
}

// drbdOutdateSplit marks a secondary as outdated that ignores the cluster's primary, as after a split
// brain. No constraint of the fence handler may exist then, and a failover would lose the primary's writes.
func drbdOutdateSplit(ctx context.Context, c *request, s drbdState) error {
	if !s.ignoresPeers() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.opTimeout(20*time.Second)/2)
	defer cancel()
	clone, err := askClone(ctx, c)
	if clone.promoted == "" {
		return err
	}
	c.info("%s does not get the writes of its primary on %s: marking it as outdated", c.str("drbd_resource"), clone.promoted)
	if _, err := drbdadm(ctx, c, "outdate"); err != nil {
		return err
	}
	_, _, err = drbdLook(ctx, c)
	return err
}
