package ipvs

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Verb is what a [Change] does.
type Verb int

// The six changes of a table.
const (
	AddService Verb = iota
	EditService
	DeleteService
	AddDestination
	EditDestination
	DeleteDestination
)

// Change is one change of a table: of a service, whose destinations are not looked
// at, or of one destination of it.
type Change struct {
	Do          Verb
	Service     Service
	Destination Destination
}

// String is the change as the options of ipvsadm.
func (c Change) String() string {
	text := "-" + "AEDaed"[c.Do:c.Do+1] + " " + c.Service.where(Names{})
	if c.Do >= AddDestination {
		text += " -r " + c.Destination.Addr.String()
	}
	switch c.Do {
	case AddService, EditService:
		text += c.Service.rule()
	case AddDestination, EditDestination:
		text += c.Destination.rule()
	}
	return text
}

// ChangeError says which of several changes failed.
type ChangeError struct {
	Change
	// Index is its place among the changes.
	Index int
	Err   error
}

func (e *ChangeError) Error() string { return fmt.Sprintf("%s: %v", e.Change, e.Err) }

// Unwrap returns what was wrong.
func (e *ChangeError) Unwrap() error { return e.Err }

// Failures lists the changes that failed, out of the error of [Backend.Change].
func Failures(err error) (out []*ChangeError) {
	switch e := err.(type) {
	case *ChangeError:
		return []*ChangeError{e}
	case interface{ Unwrap() []error }:
		for _, err := range e.Unwrap() {
			out = append(out, Failures(err)...)
		}
	}
	return out
}

// editor makes many changes of one table.
type editor struct {
	t Table
	// at is where services are, by key.
	at map[string]int
}

// newEditor edits a copy.
func newEditor(t Table) *editor {
	e := &editor{t: t.clone()}
	e.index()
	return e
}

func (e *editor) index() {
	e.at = make(map[string]int, len(e.t))
	for i := range e.t {
		e.at[e.t[i].Key()] = i
	}
}

// do makes one change, or none and says why.
func (e *editor) do(c Change) error {
	say := func(err error) error { return &ChangeError{Change: c, Err: err} }
	key := c.Service.Key()
	i, there := e.at[key]
	if c.Do == AddService {
		if there {
			return say(ErrServiceExists)
		}
		c.Service.Destinations = nil
		e.t, e.at[key] = append(e.t, c.Service), len(e.t)
		return nil
	}
	if !there {
		return say(ErrNoService)
	}
	s := &e.t[i]
	switch c.Do {
	case DeleteService:
		e.t = slices.Delete(e.t, i, i+1)
		e.index()
		return nil
	case EditService:
		c.Service.Destinations, c.Service.Stats = s.Destinations, s.Stats
		*s = c.Service
		return nil
	}
	c.Destination = c.Destination.in(s)
	j := slices.IndexFunc(s.Destinations, func(d Destination) bool { return d.in(s).Addr == c.Destination.Addr })
	switch {
	case c.Do == AddDestination && j >= 0:
		return say(ErrDestinationExists)
	case c.Do == AddDestination:
		s.Destinations = append(s.Destinations, c.Destination)
		return nil
	case j < 0:
		return say(ErrNoDestination)
	}
	if c.Do == DeleteDestination {
		s.Destinations = slices.Delete(s.Destinations, j, j+1)
	} else {
		s.Destinations[j] = c.Destination
	}
	return nil
}

// in is the destination as the kernel has it in a service: without a port of its own
// it has the service's.
func (d Destination) in(s *Service) Destination {
	if s.Mark == 0 && d.Addr.Port() == 0 {
		d.Addr = netip.AddrPortFrom(d.Addr.Addr(), s.Addr.Port())
	}
	return d
}

// differs compares what can be set, of two services with the same key.
func (s *Service) differs(o *Service) bool {
	return s.scheduler() != o.scheduler() || s.Persistent != o.Persistent || s.OnePacket != o.OnePacket || s.Flags != o.Flags ||
		s.Engine != o.Engine || s.Persistent > 0 && s.group() != o.group()
}

// group is the number of bits that tell clients apart.
func (s *Service) group() int {
	if s.Group == 0 {
		return s.bits()
	}
	return s.Group
}

// differs compares what can be set, of two destinations with the same address.
func (d Destination) differs(o Destination) bool {
	return d.Forward != o.Forward && d.Forward != Local && o.Forward != Local ||
		d.Weight != o.Weight || d.Upper != o.Upper || d.Lower != o.Lower || d.Forward == Tunnel && d.Encap != o.Encap
}

// Diff lists the changes that make have distribute want. Services of have that want
// lacks are deleted where owned holds their keys, and else left alone.
func Diff(have, want Table, owned map[string]bool) (out []Change) {
	there := make(map[string]*Service, len(have))
	for i := range have {
		there[have[i].Key()] = &have[i]
	}
	for i := range want {
		s := &want[i]
		key := s.Key()
		old := there[key]
		delete(there, key)
		switch {
		case old == nil:
			out = append(out, Change{Do: AddService, Service: *s})
			old = &Service{}
		case s.differs(old):
			out = append(out, Change{Do: EditService, Service: *s})
		}
		gone := make(map[netip.AddrPort]Destination, len(old.Destinations))
		for _, d := range old.Destinations {
			gone[d.in(s).Addr] = d
		}
		for _, d := range s.Destinations {
			d = d.in(s)
			was, ok := gone[d.Addr]
			delete(gone, d.Addr)
			switch {
			case !ok:
				out = append(out, Change{AddDestination, *s, d})
			case d.differs(was):
				out = append(out, Change{EditDestination, *s, d})
			}
		}
		for _, d := range old.Destinations {
			if _, ok := gone[d.in(s).Addr]; ok {
				out = append(out, Change{DeleteDestination, *s, d})
			}
		}
	}
	for i := range have {
		if key := have[i].Key(); there[key] != nil && owned[key] {
			out = append(out, Change{Do: DeleteService, Service: have[i]})
		}
	}
	return out
}

// keys names the services of a table.
func (t Table) keys() map[string]bool {
	m := make(map[string]bool, len(t))
	for i := range t {
		m[t[i].Key()] = true
	}
	return m
}

// plain is a key for people.
func plain(key string) string { return strings.Join(strings.Fields(key), " ") }

// clone is a copy that shares nothing with the table.
func (t Table) clone() Table {
	out := slices.Clone(t)
	for i := range out {
		out[i].Destinations = slices.Clone(out[i].Destinations)
	}
	return out
}
