package agents

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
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
	node, err := promotedElsewhere(ctx, c)
	if node == "" {
		return err
	}
	c.info("%s does not get the writes of its primary on %s: marking it as outdated", c.str("drbd_resource"), node)
	if _, err := drbdadm(ctx, c, "outdate"); err != nil {
		return err
	}
	_, _, err = drbdLook(ctx, c)
	return err
}

// promotedElsewhere returns another node on which the cluster has this resource promoted without a failure, or "".
func promotedElsewhere(ctx context.Context, c *request) (node string, err error) {
	here := c.Params["CRM_meta_on_node"]
	if here == "" {
		return "", nil
	}
	out, err := c.command(ctx, "crm_mon", "--output-as=xml", "--exclude=all", "--include=resources")
	if err != nil {
		return "", err
	}
	status, err := cib.ParseText(out, "crm_mon")
	if err != nil {
		return "", err
	}
	id, _, _ := strings.Cut(c.Instance, ":")
	status.Walk(func(e *cib.Element) bool {
		promoted := e.Get("role") == "Promoted" || e.Get("role") == "Master"
		if on := e.First("node"); e.ID() == id && promoted && e.Get("failed") == "false" && on != nil && on.Get("name") != here {
			node = on.Get("name")
		}
		return true
	})
	return node, nil
}
