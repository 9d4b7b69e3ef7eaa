package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// traits are the ways in which a service and its agent differ from the ideal ones.
type traits uint8

const (
	// early: once its shutdown has begun, the monitor says "not running" and another stop
	// succeeds at once. The service works until the shutdown is over, even if its stop is killed.
	early traits = 1 << iota
	// detached: force does not reach it, as with a container or a virtual machine.
	detached
	// filesystem: an unmount, forced or not, takes the time of its stop to flush, and the
	// kernel tells when the device is free. Its agent is early.
	filesystem
	// unit: systemd runs it, and tells when its cgroup is empty.
	unit
	// statusless: a Heartbeat script that answers "status" with its usage.
	statusless
	// fragile: after a loss of power in the promoted role, its monitor says "failed promoted"
	// and it can be neither demoted nor stopped until the faults are over.
	fragile
	// scripted: an address with a stop script, which makes it a service that only its stop releases.
	scripted
	// late: a guest whose migration connects only when it is due, and so reaches a target that has rebooted.
	late
)

// traitNames are in the order of the bits.
var traitNames = []string{"early", "detached", "filesystem", "unit", "statusless", "fragile", "scripted", "late"}

func (t traits) has(any traits) bool { return t&any != 0 }

func (t traits) String() string {
	var names []string
	for bit, name := range traitNames {
		if t.has(1 << bit) {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}

// traits reads "resource NAME is TRAIT…".
func (p *parser) traits(w []string) error {
	t := p.sc.traits[w[1]]
	for _, name := range w[3:] {
		bit := slices.Index(traitNames, name)
		if bit < 0 {
			return fmt.Errorf("resource %s: %q is none of %s", w[1], name, strings.Join(traitNames, ", "))
		}
		t |= 1 << bit
	}
	if t.has(unit) && t.has(detached|filesystem|statusless) || t.has(filesystem) && t.has(detached|statusless) {
		return errors.New("resource: a unit or a filesystem is of no other kind, and force reaches it")
	}
	p.sc.setTraits(w[1], t)
	return nil
}

// setTraits also gives the resource a [Model], which tells others that its agent is no real one.
func (sc *Scenario) setTraits(name string, t traits) {
	if sc.traits == nil {
		sc.traits = map[string]traits{}
	}
	if sc.Models == nil {
		sc.Models = map[string]Model{}
	}
	if _, ok := sc.Models[name]; !ok {
		sc.Models[name] = Model{Start: defaultStart, Stop: defaultStop}
	}
	sc.traits[name] = t
}

// configuration is the scenario's with the agents that the traits stand for.
func (sc *Scenario) configuration() *cib.Element {
	return withPrimitives(sc.CIB, func(p *cib.Element) *cib.Element {
		switch t := sc.traits[p.ID()]; {
		case t.has(statusless):
			return p.WithAttr("class", "heartbeat").WithoutAttr("provider").WithAttr("type", p.ID())
		case t.has(filesystem):
			return p.WithAttr("class", "ocf").WithAttr("provider", "heartbeat").WithAttr("type", "Filesystem")
		case t.has(scripted):
			return p.WithChild(cib.New("instance_attributes", "id", p.ID()+"-script").
				WithChild(cib.New("nvpair", "id", p.ID()+"-script-stop", "name", "local_stop_script", "value", "/bin/true")))
		case t.has(unit):
			return p.WithAttr("class", "systemd").WithoutAttr("provider").WithAttr("type", p.ID())
		}
		return p
	})
}

// withPrimitives returns a tree in which f has replaced each primitive.
func withPrimitives(e *cib.Element, f func(*cib.Element) *cib.Element) *cib.Element {
	if e.Name == "primitive" {
		return f(e)
	}
	for _, c := range e.Children {
		if by := withPrimitives(c, f); by != c {
			e = e.WithReplaced(c, by)
		}
	}
	return e
}
