package pengine

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/cib"
)

func secondsOf(ms int64) time.Duration { return time.Duration(ms/1000) * time.Second }

// guestConnection makes the connection to the guest node that the meta
// attributes of a primitive declare; nil when they do not.
func (s *scheduler) guestConnection(e *cib.Element) *cib.Element {
	meta := map[string]string{}
	for _, set := range e.All("meta_attributes") {
		for _, nv := range s.deref(set).All("nvpair") {
			switch name := nv.Get("name"); name {
			case "remote-node", "remote-addr", "remote-port", "remote-connect-timeout", "remote-allow-migrate", "is-managed":
				meta[name] = nv.Get("value")
			}
		}
	}
	id := meta["remote-node"]
	if id == "" {
		return nil
	}
	if id == e.ID() || s.resourceExists(id) {
		s.errorf("resource %s: remote-node %s is the name of a resource already: the guest node is ignored", e.ID(), id).quiet()
		return nil
	}
	return connectionXML(e.Line, id, e.ID(), meta["remote-addr"], meta["remote-port"], meta["remote-connect-timeout"],
		meta["remote-allow-migrate"], meta["is-managed"])
}

// resourceExists reports whether a resource is configured under the id.
func (s *scheduler) resourceExists(id string) bool {
	if s.configured == nil {
		s.configured = map[string]bool{}
		var add func(e *cib.Element)
		add = func(e *cib.Element) {
			for _, c := range e.Children {
				switch c.Name {
				case "primitive", "group", "clone", "master", "bundle":
					s.configured[c.ID()] = true
					add(c)
				}
			}
		}
		add(s.root.Path("configuration", "resources"))
	}
	return s.configured[id]
}

// implicitMeta marks resources that another one implies: the status text does
// not show them.
const implicitMeta = "internal_rsc"

// noTimeout lets the start of a connection have the timeout of any operation.
const noTimeout = "-"

// connectionXML writes the primitive that connects to a node inside a
// container.
func connectionXML(line int, id, container, addr, port, timeout, migrate, managed string) *cib.Element {
	p := cib.New("primitive", "id", id, "class", "ocf", "provider", "pacemaker", "type", "remote")
	add := func(tag string, pairs ...Param) {
		set := cib.New(tag, "id", id+"-"+tag)
		for _, x := range pairs {
			if x.Value != "" {
				set = set.WithChild(cib.New("nvpair", "id", set.ID()+"-"+x.Name, "name", x.Name, "value", x.Value))
			}
		}
		if len(set.Children) > 0 {
			p = p.WithChild(set)
		}
	}
	add("meta_attributes", Param{implicitMeta, "true"}, Param{"container", container}, Param{"allow-migrate", migrate}, Param{"is-managed", managed})
	add("instance_attributes", Param{"addr", addr}, Param{"port", port})
	ops := cib.New("operations").WithChild(cib.New("op", "id", id+"-monitor-30s", "interval", "30s", "name", tMonitor, "timeout", "30s"))
	if timeout != noTimeout {
		ops = ops.WithChild(cib.New("op", "id", id+"-start-0", "interval", "0", "name", tStart, "timeout", cmp.Or(timeout, "60s")))
	}
	p = p.WithChild(ops)
	p.Line = line
	return p
}

// fenceGuest plans the event that stands for the fencing of a guest node, which
// is the recovery of its container.
func (s *scheduler) fenceGuest(n *node) {
	op := "off"
	var stop *action
	if c := n.connection.container; c != nil {
		stop = c.firstAction(tStop, nil)
		if c.firstAction(tStart, nil) != nil {
			op = "reboot"
		}
	}
	fence := s.fenceOp(n, op, false, "guest is unclean", false)
	fence.set(aPseudo | aRunnable)
	switch {
	case stop != nil && stop.is(aPseudo):
		// Its host is fenced, which ends the container.
		s.orderActions(s.fenceOp(stop.node, "", false, "", false), fence, oRunnableLeft|oImpliesThen)
	case stop != nil:
		s.orderActions(stop, fence, oRunnableLeft|oImpliesThen)
	default:
		// It may seem stopped because its history was cleaned: the probes of the
		// container come before the stop of the connection.
		if stop = n.connection.firstAction(tStop, nil); stop != nil {
			s.orderActions(stop, fence, oOptional)
		}
	}
	s.orderVsFencing(fence)
}

// orphanContainers gives the connections that only a history knows the
// containers that it names.
func (s *scheduler) orphanContainers(list []*cib.Element) {
	for _, e := range list {
		id := e.Get("container")
		if id == "" {
			continue
		}
		r, c := s.rscByID[e.ID()], s.rscByID[id]
		if r == nil || c == nil || r.container != nil || !r.is(rOrphan) {
			continue
		}
		r.container = c
		c.fillers = append(c.fillers, r)
	}
}

// inGuestOf reports whether a node is the guest inside r or inside the top of
// what r belongs to.
func (r *resource) inGuestOf(n *node) bool {
	return n != nil && n.isGuest() && r != nil && len(r.fillers) > 0 && n.connection.container == r
}

// lostBehind tells that r is to be behind a connection and cannot start there.
func (r *resource) lostBehind() bool {
	if !r.assigned.overConnection() {
		return false
	}
	start := r.firstAction(tStart, nil)
	return start != nil && !start.is(aRunnable)
}
