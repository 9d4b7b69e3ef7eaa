package ipvs

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// This file counts traffic as IPVS does. NAT rules see only the first packet of a connection and
// are replaced when a server comes or goes, so each service and destination has elements in sets
// of counters, which two filter chains look every packet up in.

const (
	chainCountIn    = "count-prerouting"
	chainCountLocal = "count-output"
	// statusConfirmed is the bit that a connection lacks only while its first packet is under way.
	statusConfirmed = 1 << 3
	// setExpr is NFTA_SET_EXPR. Kernels before 5.7 ignore it, and count nothing.
	setExpr = 17
)

// count is what a counter says.
type count struct{ packets, bytes uint64 }

// A set of counters is named by whose they are and what they count.
const (
	ofServices, ofServers       = "service-", "server-"
	countNew, countIn, countOut = "connections", "in", "out"
)

var (
	countKinds     = []string{countNew, countIn, countOut}
	countProtocols = []Protocol{TCP, UDP, SCTP}
)

func (t *nftTable) counterSets() (out []nftSet) {
	service := []nftables.SetDatatype{t.addr, nftables.TypeInetProto, nftables.TypeInetService}
	for _, kind := range countKinds {
		out = append(out, nftSet{name: ofServices + kind, key: nftables.MustConcatSetType(service...)},
			nftSet{name: ofServers + kind, key: nftables.MustConcatSetType(append(service, t.addr, nftables.TypeInetService)...)})
	}
	return out
}

func (s nftSet) counts() bool {
	return strings.HasPrefix(s.name, ofServices) || strings.HasPrefix(s.name, ofServers)
}

// Counted reports whether a backend has all [Stats] counters of a service. Connection tracking
// tells nftables only those of one port apart.
func Counted(b Backend, s *Service) bool {
	_, nft := b.(*NFT)
	return !nft || s.hasPort()
}

func (s *Service) hasPort() bool { return s.Mark == 0 && s.Addr.Port() != 0 }

// counters calls f for the service and each destination, with what names its counters.
func (s *Service) counters(f func(whose, key string, stats *Stats)) {
	if !s.hasPort() {
		return
	}
	f(ofServices, s.entry().key, &s.Stats)
	for i := range s.Destinations {
		if d := &s.Destinations[i]; d.Addr.Addr().Is6() == s.is6() {
			f(ofServers, s.entry().key+endKey(d.in(s).Addr), &d.Stats)
		}
	}
}

func endKey(a netip.AddrPort) string { return string(join(a.Addr().AsSlice(), port(a.Port()))) }

// addCounters adds the elements that count for a service.
func (o objects) addCounters(s *Service) {
	s.counters(func(whose, key string, _ *Stats) {
		for _, kind := range countKinds {
			o[place{whose + kind, key}] = object{}
		}
	})
}

// fillStats gives a service and its destinations what their counters say.
func (c content) fillStats(s *Service) {
	s.Stats.Conns = c.counts[place{key: s.chain()}].packets
	s.counters(func(whose, key string, stats *Stats) {
		in, out := c.counts[place{whose + countIn, key}], c.counts[place{whose + countOut, key}]
		*stats = Stats{Conns: c.counts[place{whose + countNew, key}].packets, InPackets: in.packets, InBytes: in.bytes, OutPackets: out.packets, OutBytes: out.bytes}
	})
}

// countNotes are the comments of [nftTable.countRules].
var countNotes = "not distributed|" + strings.Repeat("count|", len(countProtocols)*len(countKinds)*2)

// countRules has rules for each protocol, because the program nft reads a port of connection
// tracking back only behind a match of the protocol, and a saved ruleset must load.
func (t *nftTable) countRules() [][]expr.Any {
	lacks := func(bit uint32) []expr.Any {
		return []expr.Any{&expr.Ct{Key: expr.CtKeySTATUS, Register: reg1},
			&expr.Bitwise{SourceRegister: reg1, DestRegister: reg1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(bit), Xor: make([]byte, 4)},
			&expr.Cmp{Op: expr.CmpOpEq, Register: reg1, Data: make([]byte, 4)}}
	}
	goes := func(direction byte) []expr.Any {
		return []expr.Any{&expr.Ct{Key: expr.CtKeyDIRECTION, Register: reg1}, &expr.Cmp{Op: expr.CmpOpEq, Register: reg1, Data: []byte{direction}}}
	}
	when := map[string][]expr.Any{countNew: lacks(statusConfirmed), countIn: goes(dirOriginal), countOut: goes(dirReply)}
	service := []expr.Any{&tuple{expr.Ct{Key: t.asked, Register: reg1}, dirOriginal}, &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: t.behind},
		&tuple{expr.Ct{Key: unix.NFT_CT_PROTO_DST, Register: t.behind + 1}, dirOriginal}}
	server := slices.Concat(service, []expr.Any{&tuple{expr.Ct{Key: t.answers, Register: t.behind + 2}, dirReply},
		&tuple{expr.Ct{Key: unix.NFT_CT_PROTO_SRC, Register: t.behind + 2 + t.length/4}, dirReply}})
	rules := [][]expr.Any{append(lacks(statusDNAT), &expr.Verdict{Kind: expr.VerdictAccept})}
	for _, p := range countProtocols {
		protocol := []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: reg1}, &expr.Cmp{Op: expr.CmpOpEq, Register: reg1, Data: []byte{byte(protocols[p])}}}
		for _, kind := range countKinds {
			rules = append(rules,
				slices.Concat(protocol, when[kind], service, []expr.Any{&expr.Lookup{SourceRegister: reg1, SetName: ofServices + kind}}),
				slices.Concat(protocol, when[kind], server, []expr.Any{&expr.Lookup{SourceRegister: reg1, SetName: ofServers + kind}}))
		}
	}
	return rules
}
