package agents

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// drbdState is what DRBD says of one resource on this node.
type drbdState struct {
	role string // Primary, Secondary, Unknown
	// disks are the local disk states, one a volume.
	disks []string
	// minors are the numbers of their devices.
	minors []string
	peers  map[string]*drbdPeer
	// noQuorum tells that DRBD 9 suspends or fails the writes to a volume, as it reaches too few peers.
	noQuorum bool
}

// drbdPeer is another node of the resource.
type drbdPeer struct {
	connection, role string
	disks            []string
}

// drbdView follows the events of one resource: what "drbdsetup events2" prints. A line is
// EVENT OBJECT KEY:VALUE...; a change tells only what has changed. What is not understood is
// left out: every version adds words.
type drbdView struct {
	resource string
	// objects are the values of each object of the resource, by its kind and identity.
	objects map[string]map[string]string
	// whole tells that everything that existed at the beginning was told.
	whole bool
}

// identity are the keys that tell objects of one kind apart. A connection's name is none: DRBD
// 8.4 tells it only while the network is configured.
var identity = map[string][]string{"resource": {}, "device": {"volume"}, "connection": {"peer-node-id"}, "peer-device": {"peer-node-id", "volume"}}

// apply takes one line.
func (v *drbdView) apply(line string) {
	w := strings.Fields(line)
	if len(w) < 2 {
		return
	}
	if w[1] == "-" {
		v.whole = v.whole || w[0] == "exists"
		return
	}
	keys, known := identity[w[1]]
	if !known {
		return
	}
	values := map[string]string{}
	for _, kv := range w[2:] {
		if k, x, found := strings.Cut(kv, ":"); found {
			values[k] = x
		}
	}
	if values["name"] != v.resource {
		return
	}
	id := w[1]
	for _, k := range keys {
		id += " " + values[k]
	}
	switch w[0] {
	case "destroy":
		delete(v.objects, id)
	case "exists", "create", "change":
		if v.objects == nil {
			v.objects = map[string]map[string]string{}
		}
		if v.objects[id] == nil {
			v.objects[id] = map[string]string{}
		}
		maps.Copy(v.objects[id], values)
	}
}

// state is what the events have led to. ok is false when DRBD does not know the resource.
func (v *drbdView) state() (s drbdState, ok bool, err error) {
	s.peers = map[string]*drbdPeer{}
	peer := func(o map[string]string) *drbdPeer {
		id := o["peer-node-id"]
		if s.peers[id] == nil {
			s.peers[id] = &drbdPeer{}
		}
		return s.peers[id]
	}
	for _, id := range slices.Sorted(maps.Keys(v.objects)) {
		o := v.objects[id]
		switch kind, _, _ := strings.Cut(id, " "); kind {
		case "resource":
			s.role, ok = o["role"], true
		case "device":
			s.disks, s.minors = append(s.disks, o["disk"]), append(s.minors, o["minor"])
			s.noQuorum = s.noQuorum || o["quorum"] == "no"
		case "connection":
			p := peer(o)
			p.connection, p.role = o["connection"], o["role"]
		case "peer-device":
			p := peer(o)
			p.disks = append(p.disks, o["peer-disk"])
		}
	}
	if ok && s.role == "" {
		return s, ok, fmt.Errorf("drbdsetup does not tell the role of %s", v.resource)
	}
	return s, ok, nil
}

// parseDRBD reads the output of "drbdsetup events2 --now" for a resource.
func parseDRBD(text, resource string) (drbdState, bool, error) {
	v := drbdView{resource: resource}
	for line := range strings.Lines(text) {
		v.apply(line)
	}
	return v.state()
}

// all tells whether each of at least one disk has a state.
func all(disks []string, state string) bool {
	for _, d := range disks {
		if d != state {
			return false
		}
	}
	return len(disks) > 0
}

// score chooses among the four promotion scores of adjust_master_score: 0 stands
// for none, 1 for consistent data of unknown age, 2 for good data on a peer
// only, 3 for good local data while a peer is unknown, 4 for good local data that
// is known to be the newest.
func (s *drbdState) score() int {
	known, remote := len(s.peers) > 0, false
	for _, p := range s.peers {
		connected := p.connection == "Connected"
		remote = remote || connected && all(p.disks, "UpToDate")
		if !connected || len(p.disks) == 0 {
			known = false
		}
		for _, d := range p.disks {
			if d == "DUnknown" {
				known = false
			}
		}
	}
	switch {
	case all(s.disks, "UpToDate") && (s.role == "Primary" || known):
		return 4
	case all(s.disks, "UpToDate"):
		return 3
	case remote:
		return 2
	case all(s.disks, "Consistent"):
		return 1
	}
	return 0
}

// stale tells whether a local disk is known to lack writes.
func (s *drbdState) stale() bool {
	return slices.Contains(s.disks, "Inconsistent") || slices.Contains(s.disks, "Outdated")
}

// primaryPeer tells whether another node is promoted.
func (s *drbdState) primaryPeer() bool {
	for _, p := range s.peers {
		if p.role == "Primary" {
			return true
		}
	}
	return false
}

// followsInSync tells whether this is the secondary of a primary, and every disk is known to be up to date.
func (s *drbdState) followsInSync() bool {
	for _, p := range s.peers {
		if p.connection != "Connected" || !all(p.disks, "UpToDate") {
			return false
		}
	}
	return s.role == "Secondary" && s.primaryPeer() && all(s.disks, "UpToDate")
}
