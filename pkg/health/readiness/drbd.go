package readiness

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// lateUnfence matches a handler that runs on the secondary, where nothing orders it before the primary's next fence-peer.
var lateUnfence = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^\s*after-resync-target\s.*crm-unfence-peer`) })

// askDRBD asks the kernel for the state of the disks, which opens no device. DRBD's word is
// final, so a symptom need not last.
func (c *check) askDRBD(ctx context.Context) {
	answer, ok := c.command(ctx, nil, "drbdadm", "-c", c.param("drbdconf", "/etc/drbd.conf"), "dstate", c.param("drbd_resource", ""))
	if !ok {
		c.fault(finding.ConfigTest, "correct its files, and test them there with: drbdadm dump", "drbdadm fails: %s", c.explain(answer))
		return
	}
	if c.role.promoted {
		if config, _ := c.ask(ctx, nil, nil, "drbdadm", "-c", c.param("drbdconf", "/etc/drbd.conf"), "dump", c.param("drbd_resource", "")); lateUnfence().MatchString(config) {
			c.problem(finding.WrongDRBDHandler, "rename the handler to unfence-peer on both nodes",
				"crm-unfence-peer is the handler after-resync-target, so a link that fails twice in a row can leave outdated data free to be promoted")
		}
	}
	stale, alone, ok := parseDiskStates(answer)
	const remedy = "see drbdadm status and dmesg there"
	switch {
	case !ok:
		c.unanswered()
	case c.role.promoted && stale != "":
		c.problem(finding.OwnDiskStale, remedy, "its own disk is %s, so it depends on its peer's", stale)
	case !c.role.follows():
	case alone:
		c.fault(finding.NotReplicating, "check the replication link; dmesg there tells of a split brain", "it does not replicate: DRBD is not connected")
	case stale != "":
		c.fault(finding.NotReplicating, remedy+"; a running resync ends by itself", "its DRBD disk is %s", stale)
	}
}

// parseDiskStates reads the output of "drbdadm dstate": OWN/PEER... for each volume. stale is the
// state of an own disk that is not up to date; alone tells that a volume knows no peer's disk.
func parseDiskStates(answer string) (stale string, alone, ok bool) {
	for volume := range strings.FieldsSeq(answer) {
		states := strings.Split(volume, "/")
		if states[0] == "" {
			return "", false, false
		}
		if ok = true; states[0] != "UpToDate" {
			stale = states[0]
		}
		// A peer that is away is unknown, or outdated by the fence handler.
		alone = alone || !slices.ContainsFunc(states[1:], func(peer string) bool { return peer != "DUnknown" && peer != "Outdated" })
	}
	return stale, alone, ok
}
