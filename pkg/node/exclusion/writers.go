package exclusion

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pengine"
)

// inert are the agents that keep no data and serve nobody.
var inert = []string{"Dummy", "Delay", "MailTo", "portblock"}

// SingleWriters returns the primitives that may destroy data if both halves of a partition run them.
// Only what is known to be harmless is left out: plain addresses, what goes with them, and
// services that are configured to run on several nodes at once.
func SingleWriters(res *pengine.Result) (ids []string) {
	stateless := slices.Concat(companions, sensors, directors, inert)
	for _, top := range res.Top() {
		sideBySide := top.Kind() == pengine.Clone && len(top.Children()) >= min(2, len(res.Nodes())) && !top.Promotable() &&
			!slices.ContainsFunc(top.With(), func(with pengine.Attachment) bool { return confines(res, with, top.XMLID()) })
		for _, p := range primitives(top) {
			switch {
			case p.Class() == "stonith", agents.Understood(p.Class(), p.Provider(), p.Type(), p.Params(pengine.Node{})):
			case (p.Class() == "ocf" || p.Class() == "heartbeat") && slices.Contains(stateless, p.Type()):
			case sideBySide && !slices.Contains(storage, p.Type()):
			default:
				ids = append(ids, p.XMLID())
			}
		}
	}
	return ids
}

// Twin is a primitive that manages the same thing as an earlier one.
type Twin struct{ ID, Other, Thing string }

// Twins returns the second resources for one unit, init script or disk. A disk may be mounted
// twice, as for two subvolumes, by resources that always share their node. find gives one
// name to all that lead to the same disk.
func Twins(res *pengine.Result, find func(device string) string) (twins []Twin) {
	first := map[string]pengine.Resource{}
	for _, top := range res.Top() {
		for _, p := range primitives(top) {
			thing, key, disk := "", "", deviceName(p, pengine.Node{})
			switch {
			case slices.Contains([]string{"systemd", "service", "lsb"}, p.Class()):
				thing = "the service " + strings.TrimSuffix(p.Type(), ".service")
			case disk != "" && top.Kind() != pengine.Clone && !strings.Contains(p.Params(pengine.Node{})["options"], "bind"):
				disk = cmp.Or(p.Params(pengine.Node{})["device"], p.Params(pengine.Node{})["1"])
				thing, key = "the disk "+disk, find(disk)
			default:
				continue
			}
			key = cmp.Or(key, thing)
			other, seen := first[key]
			if !seen {
				first[key] = p
				continue
			}
			tied := anchors(res, other, nil)
			if disk == "" || mountPoint(p) == mountPoint(other) ||
				!slices.ContainsFunc(anchors(res, p, nil), func(id string) bool { return slices.Contains(tied, id) }) {
				twins = append(twins, Twin{p.XMLID(), other.XMLID(), thing})
			}
		}
	}
	return twins
}
