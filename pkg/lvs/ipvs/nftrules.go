package ipvs

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"strings"
)

// maxSlots bounds the numbers among which a destination is chosen; weights that need
// more are rounded.
const maxSlots = 1024

// Sets and chains of a table of nftables, besides the chain of each service.
const (
	setServices  = "services"   // address, protocol and port: the chain of the service
	setPorts     = "every-port" // address and protocol
	setMarks     = "marks"      // firewall mark
	setDirect    = "direct"     // virtual and real address that need masquerading
	setDirectFWM = "direct-marks"
	setDefined   = "defined" // the services and destinations themselves, as commands
	chainIn      = "prerouting"
	chainLocal   = "output"
	chainOut     = "postrouting"
	chainChoose  = "choose"
)

// place names an object of the kernel's table: an element of a set by its key, or with
// set "" a chain.
type place struct{ set, key string }

// object is what is at a place.
type object struct {
	// note is its comment in the kernel, by which it is recognised: a chain's are
	// those of its rules.
	note string
	// service is that whose chain it is, or to whose chain an element leads.
	service *Service
}

// objects are what the kernel has for the services of one family.
type objects map[place]object

// objects are what nftables needs for the services of one family.
func (t Table) objects(v6 bool) objects {
	o := objects{}
	for i := range t {
		s := &t[i]
		if s.is6() != v6 {
			continue
		}
		where := s.where(Names{})
		o.define("-A "+where, s.rule())
		for _, d := range s.Destinations {
			o.define("-a "+where+" -r "+d.in(s).Addr.String(), d.rule())
			if d.Forward != Masq && d.Weight > 0 && d.Addr.Addr().Is6() == v6 {
				if s.Mark != 0 {
					o[place{setDirectFWM, string(join(mark(s.Mark), d.Addr.Addr().AsSlice()))}] = object{}
				} else {
					o[place{setDirect, string(join(s.Addr.Addr().AsSlice(), d.Addr.Addr().AsSlice()))}] = object{}
				}
			}
		}
		o.addCounters(s)
		slots := s.slots()
		if len(slots) == 0 {
			continue // connections are refused by the director itself
		}
		o[place{key: s.chain()}] = object{s.stamp(slots), s}
		o[s.entry()] = object{service: s}
	}
	if len(o) > 0 {
		for c, note := range baseNotes {
			o[place{key: c}] = object{note: note}
		}
	}
	return o
}

// baseNotes are the comments of the rules that all services share.
var baseNotes = map[string]string{chainIn: "services|", chainLocal: "services|", chainOut: "answers come back|marked|", chainChoose: "marks|ports|every port|",
	chainCountIn: countNotes, chainCountLocal: countNotes}

// define adds one command of those that make the table; id is the part of it that
// names the service or destination.
func (o objects) define(id, rest string) {
	h := fnv.New64a()
	h.Write([]byte(id))
	o[place{setDefined, string(h.Sum(nil))}] = object{note: id + rest}
}

// join makes a key of several values, each filled up to four bytes.
func join(parts ...[]byte) (key []byte) {
	for _, p := range parts {
		key = append(key, p...)
		for len(key)%4 != 0 {
			key = append(key, 0)
		}
	}
	return key
}

// mark is a firewall mark in the byte order of packets' meta-data.
func mark(n uint32) []byte { return binary.NativeEndian.AppendUint32(nil, n) }

// entry is the element by which packets find the chain of the service.
func (s *Service) entry() place {
	proto := []byte{byte(protocols[s.Protocol])}
	switch {
	case s.Mark != 0:
		return place{setMarks, string(mark(s.Mark))}
	case s.Addr.Port() == 0:
		return place{setPorts, string(join(s.Addr.Addr().AsSlice(), proto))}
	}
	return place{setServices, string(join(s.Addr.Addr().AsSlice(), proto, port(s.Addr.Port())))}
}

// chain is the name of the service's chain: tcp-10.0.0.1.80, udp-fd00--1.53, mark-7.
func (s *Service) chain() string {
	switch {
	case s.Mark != 0 && s.V6:
		return fmt.Sprintf("mark6-%d", s.Mark)
	case s.Mark != 0:
		return fmt.Sprintf("mark-%d", s.Mark)
	}
	return fmt.Sprintf("%s-%s.%d", strings.ToLower(string(s.Protocol)), strings.ReplaceAll(s.Addr.Addr().String(), ":", "-"), s.Addr.Port())
}

// stamp tells one way of choosing from another: it is the comment of the rule.
func (s *Service) stamp(slots []netip.AddrPort) string {
	h := fnv.New64a()
	fmt.Fprint(h, s.hashed(), s.group(), slots)
	return fmt.Sprintf("%x|", h.Sum64())
}

// hashSeed is fixed, so that a client keeps its destination when the table is
// applied again, here or on another director.
const hashSeed = 0x6c767321

// hashed tells services whose clients keep their destination.
func (s *Service) hashed() bool {
	switch s.Scheduler {
	case "sh", "mh", "dh", "lblc", "lblcr":
		return true
	}
	return s.Persistent > 0
}

// weighted tells schedulers that heed weights.
func (s *Service) weighted() bool {
	switch s.scheduler() {
	case "rr", "lc":
		return false
	}
	return true
}

// deliversLocally reports whether a destination stands for the director itself, as the usual
// fallback 127.0.0.1 does. Its packets keep the virtual address, as with IPVS: the kernel
// drops those that NAT sends from the network to a loopback address.
func (s *Service) deliversLocally(d Destination) bool {
	return d.Forward != Masq && d.Addr.Addr().IsLoopback() && s.Mark == 0 && !s.Addr.Addr().IsLoopback()
}

// slots are the destinations by turns, each as often as its weight wants and spread
// as evenly as that allows. Those of another family cannot be reached by NAT.
func (s *Service) slots() []netip.AddrPort {
	type share struct{ weight, due int }
	var to []netip.AddrPort
	var shares []share
	sum, div := 0, 0
	for _, d := range s.Destinations {
		if d.Weight == 0 || d.Addr.Addr().Is6() != s.is6() {
			continue
		}
		w := d.Weight
		if !s.weighted() {
			w = 1
		}
		at := d.in(s).Addr
		if s.deliversLocally(d) {
			at = s.Addr
		}
		to, shares, sum, div = append(to, at), append(shares, share{weight: w}), sum+w, gcd(div, w)
	}
	if len(to) == 0 {
		return nil
	}
	total := 0
	for i := range shares {
		p := &shares[i]
		if p.weight /= div; sum/div > maxSlots {
			p.weight = max(1, p.weight*maxSlots/(sum/div))
		}
		total += p.weight
	}
	out := make([]netip.AddrPort, 0, total)
	for range total {
		best := 0
		for i := range shares {
			p := &shares[i]
			if p.due += p.weight; p.due > shares[best].due {
				best = i
			}
		}
		shares[best].due -= total
		out = append(out, to[best])
	}
	return out
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// Approximations says in sentences what nftables does otherwise than IPVS would
// with this table.
func (t Table) Approximations() (out []string) {
	for i := range t {
		s := &t[i]
		say := func(format string, args ...any) {
			out = append(out, plain(s.Key())+": "+fmt.Sprintf(format, args...))
		}
		switch s.scheduler() {
		case "rr", "wrr", "sh":
		case "dh", "lblc", "lblcr", "mh":
			say("scheduler %s becomes a hash of the client's address", s.scheduler())
		case "lc":
			say("scheduler lc does not count connections: destinations take turns")
		default:
			say("scheduler %s does not count connections: destinations take turns by weight", s.scheduler())
		}
		if s.Persistent > 0 {
			say("persistence has no end: a client keeps its destination while the destinations stay the same")
		}
		if s.OnePacket {
			say("datagrams of one client go to one destination while they follow each other")
		}
		for _, d := range s.Destinations {
			if d.Addr.Addr().Is6() != s.is6() {
				say("destination %s is not of its family, and gets no connections", d.Addr.Addr())
			} else if d.Forward != Masq && !s.deliversLocally(d) {
				say("destination %s is reached by NAT, and sees the director as client", d.Addr.Addr())
			}
			if d.Upper != 0 {
				say("destination %s has no limit of connections", d.Addr.Addr())
			}
			if d.Addr.Port() != 0 && s.Addr.Port() == 0 {
				say("the port of destination %s is that of the client's connection, not %d", d.Addr, d.Addr.Port())
			}
		}
	}
	return out
}

// table is what the commands among the kernel's objects make.
func (o objects) table() (Table, error) {
	var services, rest []string
	for p, x := range o {
		switch {
		case p.set != setDefined:
		case strings.HasPrefix(x.note, "-A"):
			services = append(services, x.note)
		default:
			rest = append(rest, x.note)
		}
	}
	slices.Sort(services)
	slices.Sort(rest)
	t, err := ParseRules(strings.Join(append(services, rest...), "\n"))
	if err != nil {
		return nil, fmt.Errorf("nftables: the set %s of table %s was changed by others: %w", setDefined, tableName, err)
	}
	return t, nil
}
