// Package lvsimport turns the files of keepalived and ldirectord into a [Plan]: resources
// and virtual services for the CIB, and a note for every line that is not carried over as
// it is. It only reads files; it runs no check and no script.
package lvsimport

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/internal/bounded"
	"github.com/quorate/quorate/pkg/internal/lvs"
)

// Plan is what an import adds to the cluster.
type Plan struct {
	Groups []*Group
	lvs.Setup
	Notes []Note
}

// Fate is what became of a line that has a note.
type Fate int

// Fates of a line.
const (
	Dropped  Fate = iota // its effect is lost
	Changed              // it is carried over, but works differently
	Unneeded             // the cluster does the same by other means
)

// Note is a remark about a line.
type Note struct {
	File            string
	Line            int
	Fate            Fate
	Keyword, Reason string
}

func (n Note) String() string {
	return fmt.Sprintf("%s:%d: %s: %s", n.File, n.Line, n.Keyword, n.Reason)
}

// Group is addresses and routes that move together.
type Group struct {
	Name      string
	Addresses []Address
	// Routes are the parameters of the agent Route, as names and values.
	Routes [][]string
	Tracks []Track
	// Prefer is the node that the group returns to; "" is none.
	Prefer string
}

// Address is a floating address.
type Address struct {
	netip.Prefix
	NIC, Label, Broadcast string
}

// Track is a script or an interface whose state decides where a group runs.
type Track struct {
	Name, Script, Interface string
	Interval, Timeout       time.Duration
	Rise, Fall              int
	// Weight is how much a failure counts; with 0 it forbids the node.
	Weight int
	// Reverse makes success count instead.
	Reverse bool
}

// Scores of a group: any tracked failure outweighs the preference, and that outweighs the
// stickiness of all members.
const (
	memberStickiness = "1"
	preferScore      = "500"
	scorePerWeight   = 1000
)

// Describe returns a line for each part of the group.
func (g *Group) Describe() (out []string) {
	for _, a := range g.Addresses {
		out = append(out, "address "+a.String()+lvs.Option("nic", a.NIC))
	}
	for _, r := range g.Routes {
		out = append(out, "route "+strings.Join(r, " "))
	}
	for _, t := range g.Tracks {
		verb, what, state := "avoids nodes", "script "+strconv.Quote(t.Script), "fails"
		if t.Weight == 0 {
			verb = "never runs"
		}
		if t.Interface != "" {
			what = "interface " + t.Interface
		}
		if t.Reverse {
			state = "works"
		}
		out = append(out, fmt.Sprintf("%s where %s %s", verb, what, state))
	}
	if g.Prefer != "" {
		out = append(out, "prefers "+g.Prefer)
	}
	return out
}

// Apply returns root with the plan added.
func (p *Plan) Apply(root *cib.Element) (*cib.Element, error) {
	if len(p.Groups)+len(p.Services) == 0 {
		return nil, errors.New("there is no address and no virtual service to import")
	}
	e, trackers := lvs.NewEditor(root), map[string]string{}
	for _, g := range p.Groups {
		id, err := g.addTo(e)
		if err != nil {
			return nil, err
		}
		for _, t := range g.Tracks {
			key := t.Name + " " + t.Interface
			if trackers[key] == "" {
				trackers[key] = t.addTo(e)
			}
			t.constrain(e, id, trackers[key])
		}
	}
	setup, _ := lvs.Read(root) // Write validates
	setup.Services, setup.Sync, setup.SyncID = append(setup.Services, p.Services...), cmp.Or(p.Sync, setup.Sync), cmp.Or(p.SyncID, setup.SyncID)
	return lvs.Write(e.Root(), setup)
}

func (g *Group) addTo(e *lvs.Editor) (id string, err error) {
	id = e.FreeID(g.Name)
	group := lvs.WithAttributes(cib.New("group", "id", id), "meta_attributes", "resource-stickiness", memberStickiness)
	for i, a := range g.Addresses {
		if other := e.Holder(a.Addr()); other != nil {
			return "", fmt.Errorf("address %s belongs to resource %s already; remove one of them", a.Addr(), other.ID())
		}
		p := lvs.Address(e.FreeID(fmt.Sprintf("%s-ip%d", id, i+1)), a.Addr(), a.NIC, strconv.Itoa(a.Bits()))
		group = group.WithChild(lvs.WithAttributes(p, "instance_attributes", "iflabel", a.Label, "broadcast", a.Broadcast))
	}
	for i, r := range g.Routes {
		group = group.WithChild(lvs.Primitive(e.FreeID(fmt.Sprintf("%s-route%d", id, i+1)), "Route", "10s", "20s", r...))
	}
	e.Resources = e.Resources.WithChild(group)
	if g.Prefer != "" {
		e.Constraints = e.Constraints.WithChild(cib.New("rsc_location", "id", e.FreeID(id+"-prefer"), "rsc", id, "node", g.Prefer, "score", preferScore))
	}
	return id, nil
}

// addTo adds the clone that tracks; its primitive's id is also the node attribute.
func (t Track) addTo(e *lvs.Editor) (id string) {
	ms := func(d time.Duration) string { return fmt.Sprintf("%dms", d.Milliseconds()) }
	id = e.FreeID(identifier("track-" + t.Name))
	p := lvs.Primitive(id, "Track", ms(t.Interval), ms(t.Timeout+20*time.Second),
		"name", id, "script", t.Script, "interface", t.Interface, "script_timeout", ms(t.Timeout), "rise", strconv.Itoa(t.Rise), "fall", strconv.Itoa(t.Fall))
	e.Resources = e.Resources.WithChild(cib.New("clone", "id", id+"-clone").WithChild(p))
	return id
}

func (t Track) constrain(e *lvs.Editor, group, tracker string) {
	id, score, value := e.FreeID(group+"-"+tracker), "-INFINITY", "failed"
	if t.Weight != 0 {
		score = strconv.Itoa(-scorePerWeight * max(t.Weight, -t.Weight))
	}
	if t.Reverse {
		value = "ok"
	}
	rule := cib.New("rule", "id", id+"-rule", "score", score).WithChild(cib.New("expression", "id", id+"-test", "attribute", tracker, "operation", "eq", "value", value))
	e.Constraints = e.Constraints.WithChild(cib.New("rsc_location", "id", id, "rsc", group).WithChild(rule)).
		WithChild(cib.New("rsc_order", "id", id+"-order", "first", tracker+"-clone", "then", group, "kind", "Optional"))
}

// identifier makes text a name of a resource or service.
func identifier(text string) string {
	letter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
	id := strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !letter(r) && r != '_' && (r < '0' || r > '9') }), "-")
	if strings.IndexFunc(id, letter) != 0 {
		id = "vs-" + id
	}
	return id
}

// addService adds a service under a free name, or says why it cannot be had. Checks that
// all real servers share become those of the service.
func (p *Plan) addService(name string, settings map[string]string, reals []lvs.Real) error {
	s := lvs.Service{Name: identifier(name), Settings: settings}
	for n := 2; p.Find(s.Name) != nil; n++ {
		s.Name = fmt.Sprintf("%s-%d", identifier(name), n)
	}
	shared := !slices.ContainsFunc(reals, func(r lvs.Real) bool { return !slices.Equal(r.Checks, reals[0].Checks) })
	for _, r := range reals {
		if shared {
			s.Checks, r.Checks = r.Checks, nil
		}
		if lvs.MethodName(r.Forward) == s.Get("method") {
			r.Forward = ""
		}
		s.Reals = append(s.Reals, r.String())
	}
	if _, err := s.Compile(); err != nil {
		return err
	}
	for _, o := range p.Services {
		if o.Get("address") == s.Get("address") && (o.Get("protocol") == s.Get("protocol") || strings.HasPrefix(s.Get("address"), "fwmark")) {
			return fmt.Errorf("%s is defined twice", s.Get("address"))
		}
	}
	p.Services = append(p.Services, s)
	return nil
}

// notFloating is the note on a service whose address nothing manages.
const notFloating = "the address is not a floating one, so the cluster leaves it alone (quorate lvs set NAME --floating yes changes that)"

// readText reads a configuration file that the user names.
func readText(file string) (string, error) { return readWith(bounded.ReadArgument, file) }

func readWith(read func(string, int64) ([]byte, error), file string) (string, error) {
	b, err := read(file, bounded.Config)
	if slices.Contains(b, 0) {
		return "", fmt.Errorf("%s is not plain text; save it as UTF-8", file)
	}
	return strings.ReplaceAll(strings.ReplaceAll(strings.TrimPrefix(string(b), "\ufeff"), "\r\n", "\n"), "\r", "\n"), err
}
