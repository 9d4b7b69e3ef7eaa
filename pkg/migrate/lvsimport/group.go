package lvsimport

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/shell"
)

// Group is addresses and routes that move together.
type Group struct {
	Name      string
	Addresses []Address
	// Routes are the parameters of the agent Route, as names and values.
	Routes [][]string
	Tracks []Track
	// Prefer is the node that the group returns to; "" is none.
	Prefer string
	// Failback is how long that node must be fit first.
	Failback time.Duration
	// Notify is the group's own. Instances are those of the instances in a sync group;
	// a resource has only one, so each goes to a member.
	Notify    Notifier
	Instances []Notifier
}

// Address is a floating address.
type Address struct {
	netip.Prefix
	NIC string
	// Params are further parameters of the agent IPaddr2, as names and values.
	Params []string
}

// identity tells addresses apart. A link-local one may be on several interfaces.
func (a Address) identity() netip.Addr {
	if a.Addr().IsLinkLocalUnicast() {
		return a.Addr().WithZone(a.NIC)
	}
	return a.Addr()
}

// Track is a shell command, a process or an interface whose state decides where a group runs.
type Track struct {
	Name, Script, Process, Interface string
	Interval, Timeout                time.Duration
	Rise, Fall                       int
	// Weight is how much a failure counts; with 0 it forbids the node.
	Weight int
	// Reverse makes success count instead.
	Reverse bool
	// Meaning says when the track counts against a node, if the import wrote its script.
	Meaning string
}

// Scores of a group: any tracked failure outweighs the preference, and that outweighs the
// stickiness of all members. A delayed failback multiplies the preference, so it has a small one.
const (
	memberStickiness = "1"
	preferScore      = "500"
	failbackScore    = "1"
	scorePerWeight   = 1000
)

// placeholders returns how many members the group needs that only carry notify scripts.
func (g *Group) placeholders() int {
	return max(0, max(1, len(g.Instances))-len(g.Addresses)-len(g.Routes))
}

// servesWithoutQuorum: nodes without quorum tell by an address whether another has the group.
func (g *Group) servesWithoutQuorum() bool { return len(g.Addresses) > 0 && g.placeholders() == 0 }

// Describe returns a line for each part of the group.
func (g *Group) Describe() (out []string) {
	for _, a := range g.Addresses {
		out = append(out, "address "+a.String()+lvs.Option("nic", a.NIC))
	}
	for _, r := range g.Routes {
		out = append(out, "route "+strings.Join(r, " "))
	}
	for _, t := range g.Tracks {
		out = append(out, t.describe())
	}
	if g.Failback > 0 {
		out = append(out, fmt.Sprintf("prefers %s, and returns once that has been fit for %s", g.Prefer, g.Failback))
	} else if g.Prefer != "" {
		out = append(out, "prefers "+g.Prefer)
	}
	for _, n := range append([]Notifier{g.Notify}, g.Instances...) {
		out = append(out, n.describe()...)
	}
	if g.servesWithoutQuorum() {
		return append(out, "is served without quorum: its node keeps it, and the last node takes it when nobody answers for it; let it guard no data")
	}
	return append(out, "stops without quorum, because only addresses show whether another node has a group")
}

func (t Track) describe() string {
	verb, what, states := "avoids nodes", "script "+strconv.Quote(t.Script), map[bool]string{false: "fails", true: "works"}
	if t.Weight == 0 {
		verb = "never runs"
	}
	if t.Meaning != "" {
		return verb + " where " + t.Meaning
	} else if t.Interface != "" {
		what = "interface " + t.Interface
	} else if t.Process != "" {
		what, states = "process "+t.Process, map[bool]string{false: "is missing", true: "runs"}
	}
	return fmt.Sprintf("%s where %s %s", verb, what, states[t.Reverse])
}

// addTo returns root with the group, in place of the one that it was in the document live, if any.
// trackers are the ids of the Track resources that earlier groups have added.
func (g *Group) addTo(root, live *cib.Element, was earlier, trackers map[Track]string) (*cib.Element, error) {
	e, old := lvs.NewEditor(root), was.groups[g]
	id := old.ID()
	if old == nil {
		id = e.FreeID(lvs.NewEditor(live).FreeID(g.Name)) // a group that has yet to return keeps its name
	}
	members, err := g.members(e, id, old)
	if err != nil {
		return nil, err
	}
	group := cib.New("group", "id", id).WithChildren(slices.Concat(members, addedTo(old))...)
	e.Resources = e.Resources.WithChild(lvs.WithAttributes(group, "meta_attributes", "resource-stickiness", memberStickiness, originMeta, was.origin))
	d, score := edit.Definition{Meta: g.Notify.Meta, Checks: []string{}}, preferScore
	if g.Failback > 0 {
		d.Failback, score = new(milliseconds(max(g.Failback, time.Second))), failbackScore
	}
	if g.servesWithoutQuorum() {
		d.WithoutQuorum = new("serve")
	}
	if g.Prefer != "" {
		e.Constraints = e.Constraints.WithChild(cib.New("rsc_location", "id", e.FreeID(id+"-prefer"), "rsc", id, "node", g.Prefer, "score", score))
	}
	for _, t := range g.Tracks {
		t = t.upright()
		if check := t.asCheck(); check != "" {
			d.Checks = append(d.Checks, check)
			continue
		}
		if t = t.delayed(g.Failback); trackers[t.test()] == "" {
			trackers[t.test()] = t.addTo(e)
		}
		t.constrain(e, id, trackers[t.test()])
	}
	root, err = set(e.Root(), id, d)
	// With the last members, no instance is told of before its own addresses are up.
	for i, n := range g.Instances {
		if err == nil {
			root, err = set(root, members[len(members)-len(g.Instances)+i].ID(), edit.Definition{Meta: n.Meta})
		}
	}
	return root, err
}

// set does what quorate resource set does.
func set(root *cib.Element, id string, d edit.Definition) (*cib.Element, error) {
	c, err := edit.Request{Do: edit.Set, Resource: id, Definition: d}.Change(context.Background(), root, nil, time.Time{})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", id, err)
	}
	return c.Want, nil
}

func (g *Group) members(e *lvs.Editor, id string, old *cib.Element) (out []*cib.Element, err error) {
	former := old.All("primitive")
	had := func(name string) bool {
		return slices.ContainsFunc(former, func(m *cib.Element) bool { return m.ID() == name })
	}
	name := func(kind string, i int) string {
		name := fmt.Sprintf("%s-%s%d", id, kind, i+1)
		if had(name) {
			return name
		}
		return e.FreeID(name)
	}
	// A new address comes after those that run, or they would restart.
	addresses, next := slices.Clone(g.Addresses), 0
	place := func(a Address) uint { return uint(memberFor(old, a)) }
	slices.SortStableFunc(addresses, func(a, b Address) int { return cmp.Compare(place(a), place(b)) })
	for _, a := range addresses {
		var own string
		if i := memberFor(old, a); i >= 0 {
			own = former[i].ID()
		}
		for ; own == ""; next++ {
			if !had(name("ip", next)) {
				own = name("ip", next)
			}
		}
		if other := e.HolderOn(a.Addr(), a.NIC); other != nil {
			return nil, fmt.Errorf("address %s belongs to resource %s already; remove one of them", a.Addr(), other.ID())
		}
		out = append(out, lvs.WithAttributes(lvs.Address(own, a.Addr(), a.NIC, strconv.Itoa(a.Bits())), "instance_attributes", a.Params...))
	}
	for i, r := range g.Routes {
		out = append(out, lvs.Primitive(name("route", i), "Route", "10s", "20s", r...))
	}
	for i := range g.placeholders() {
		out = append(out, lvs.Primitive(name("role", i), "Dummy", "10s", "20s"))
	}
	return out, nil
}

func milliseconds(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

// upright negates the test of a reversed track, because the status and notify scripts take "failed" for a fault.
func (t Track) upright() Track {
	switch {
	case !t.Reverse:
		return t
	case t.Interface != "":
		t.Script = "grep -qx 1 " + shell.Quote("/sys/class/net/"+t.Interface+"/carrier")
	case t.Process != "":
		t.Script = "pgrep " + processNamed(t.Process)
	}
	return Track{Name: "not-" + t.Name, Script: "! { " + t.Script + "; }", Interval: t.Interval, Timeout: t.Timeout, Rise: t.Fall, Fall: t.Rise, Weight: t.Weight}
}

// asCheck returns the track as an argument of --check, or "" if that cannot say it. It must be upright.
func (t Track) asCheck() string {
	text := "shell:" + lvs.Quote(t.Script)
	if t.Process != "" {
		text = "process:" + lvs.Quote(t.Process)
	}
	text += fmt.Sprintf(" interval=%s timeout=%s failures=%d", t.Interval, t.Timeout, t.Fall)
	if _, err := lvs.ParseLocalCheck(text); err != nil || t.Weight != 0 || t.Rise > 1 {
		return ""
	}
	return text
}

// delayed makes the recovery of a weighted track take the time of a failback, whose timer does not follow it.
func (t Track) delayed(failback time.Duration) Track {
	if t.Weight != 0 {
		t.Rise += checksIn(failback, t.Interval)
	}
	return t
}

// test returns what decides the state of the track, which groups can share.
func (t Track) test() Track {
	t.Weight = 0
	return t
}

// addTo adds the clone that tracks; its primitive's id is also the node attribute.
func (t Track) addTo(e *lvs.Editor) (id string) {
	id = e.FreeID(identifier("track-" + t.Name))
	params := []string{"name", id, "script", t.Script, "interface", t.Interface, "script_timeout", milliseconds(t.Timeout), "rise", strconv.Itoa(t.Rise), "fall", strconv.Itoa(t.Fall)}
	if t.Process != "" {
		params = append(params, "check", "process", "request", t.Process)
	}
	p := lvs.Primitive(id, "Track", milliseconds(t.Interval), milliseconds(t.Timeout+20*time.Second), params...)
	e.Resources = e.Resources.WithChild(lvs.WithoutFencing(cib.New("clone", "id", e.FreeID(id+"-clone")).WithChild(p)))
	return id
}

// constrain counts the track against each node where it is not known to be good, or a node
// that returns would get the group before its first test has ended.
func (t Track) constrain(e *lvs.Editor, group, tracker string) {
	id, score, operation := e.FreeID(group+"-"+tracker), "-INFINITY", "ne"
	if t.Weight != 0 {
		// A reward, because a penalty on every node would stop the group.
		score, operation = strconv.Itoa(scorePerWeight*max(t.Weight, -t.Weight)), "eq"
	}
	rule := cib.New("rule", "id", id+"-rule", "score", score).WithChild(cib.New("expression", "id", id+"-test", "attribute", tracker, "operation", operation, "value", "ok"))
	e.Constraints = e.Constraints.WithChild(cib.New("rsc_location", "id", id, "rsc", group).WithChild(rule))
}
