// Package lvsimport turns the files of keepalived and ldirectord into a [Plan]: resources
// and virtual services for the CIB, and a note for every line that is not carried over as
// it is. It only reads files; it runs no check and no script.
package lvsimport

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Plan is what an import adds to the cluster.
type Plan struct {
	// Origin is the name of the file, without its directory.
	Origin string
	Groups []*Group
	lvs.Setup
	// Mail is the alert to add; nil is none. [Plan.Apply] leaves it out, because it is more than a part of the CIB.
	Mail  *alert.Target
	Notes []Note
}

// Fate is what became of a line that has a note.
type Fate int

// Fates of a line.
const (
	Dropped  Fate = iota // its effect is lost
	Changed              // it is carried over, but works differently
	Unneeded             // the cluster does the same by other means
	Warning              // it probably does not do what its author meant
	Unsafe               // a failover that keepalived made would not happen, so the import has to be forced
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

// Apply returns live with the plan added, in place of an earlier import of the file.
func (p *Plan) Apply(live *cib.Element) (*cib.Element, error) {
	if len(p.Groups)+len(p.Services) == 0 {
		return nil, errors.New("there is no address and no virtual service to import")
	}
	was, trackers := p.earlier(live), map[Track]string{}
	root, err := was.removeGroups(live)
	if err != nil {
		return nil, err
	}
	for _, g := range p.Groups {
		if root, err = g.addTo(root, live, was, trackers); err != nil {
			return nil, err
		}
	}
	setup, _ := lvs.Read(root) // Write validates
	setup.Sync, setup.SyncID = cmp.Or(p.Sync, setup.Sync), cmp.Or(p.SyncID, setup.SyncID)
	setup.Services = slices.DeleteFunc(setup.Services, func(s lvs.Service) bool { return was.services[s.Name] && p.Find(s.Name) == nil })
	for _, s := range p.Services {
		s.Settings = maps.Clone(s.Settings)
		s.Settings["origin"] = was.origin
		if old := setup.Find(s.Name); old != nil && was.services[s.Name] {
			*old = s
		} else {
			setup.Services = append(setup.Services, s)
		}
	}
	if root, err = lvs.Write(root, setup); err != nil || !p.Repeats(live) {
		return root, err
	}
	kept, _ := plan.KeepState(live, inFormerOrder(live, root), plan.Declared)
	if root = live.WithReplaced(live.First("configuration"), kept.First("configuration")); len(plan.Diff(live, root)) == 0 {
		return live, nil
	}
	return root, nil
}

// ServesWithoutQuorum reports whether an address is in a group that stays up without quorum.
func (p *Plan) ServesWithoutQuorum(ip netip.Addr) bool {
	return slices.ContainsFunc(p.Groups, func(g *Group) bool {
		return g.servesWithoutQuorum() && slices.ContainsFunc(g.Addresses, func(a Address) bool { return a.Addr() == ip })
	})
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
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(b)), err
}
