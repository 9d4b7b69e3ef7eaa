package ipvs

import (
	"encoding/binary"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// tableName is the table of nftables that holds all services, one for each family.
const tableName = "quorate_lvs"

// Registers of nftables: the second one lies behind an address in the first.
const (
	reg1     = unix.NFT_REG_1
	behindV4 = unix.NFT_REG32_00 + 1
	behindV6 = unix.NFT_REG32_00 + 4
)

// nftTable is the kernel's table for the services of one family.
type nftTable struct {
	family nftables.TableFamily
	addr   nftables.SetDatatype
	behind uint32
	// source and target are where the addresses are in a packet's network header.
	source, target, length uint32
	// asked is the address in connection tracking that a client had asked for, answers that of its destination.
	asked, answers expr.CtKey
}

func tableFor(v6 bool) *nftTable {
	if v6 {
		return &nftTable{nftables.TableFamilyIPv6, nftables.TypeIP6Addr, behindV6, 8, 24, 16, unix.NFT_CT_DST_IP6, unix.NFT_CT_SRC_IP6}
	}
	return &nftTable{nftables.TableFamilyIPv4, nftables.TypeIPAddr, behindV4, 12, 16, 4, unix.NFT_CT_DST_IP, unix.NFT_CT_SRC_IP}
}

// nftSet is a named set; with verdicts its elements lead to chains.
type nftSet struct {
	name     string
	verdicts bool
	key      nftables.SetDatatype
}

// sets are the named sets of the table.
func (t *nftTable) sets() []nftSet {
	concat := nftables.MustConcatSetType
	return append([]nftSet{
		{setServices, true, concat(t.addr, nftables.TypeInetProto, nftables.TypeInetService)},
		{setPorts, true, concat(t.addr, nftables.TypeInetProto)},
		{setMarks, true, nftables.TypeMark},
		{setDirect, false, concat(t.addr, t.addr)},
		{setDirectFWM, false, concat(nftables.TypeMark, t.addr)},
		{setDefined, false, concat(nftables.TypeMark, nftables.TypeMark)},
	}, t.counterSets()...)
}

// hook is where packets come to a chain.
type hook struct {
	number, priority int32
	kind             string
}

// hooks are the chains that packets come to by themselves.
var hooks = map[string]hook{
	chainIn:         {unix.NF_INET_PRE_ROUTING, -100, "nat"},
	chainLocal:      {unix.NF_INET_LOCAL_OUT, -100, "nat"},
	chainOut:        {unix.NF_INET_POST_ROUTING, 100, "nat"},
	chainCountIn:    {unix.NF_INET_PRE_ROUTING, -90, "filter"},
	chainCountLocal: {unix.NF_INET_LOCAL_OUT, -90, "filter"},
}

// load reads a part of the network header.
func (t *nftTable) load(reg, offset uint32) expr.Any {
	return &expr.Payload{DestRegister: reg, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: t.length}
}

// baseRules are the rules that all services share, in the order of their notes.
func (t *nftTable) baseRules(chain string) [][]expr.Any {
	protocol := &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: t.behind}
	vmap := func(set string) expr.Any {
		return &expr.Lookup{SourceRegister: reg1, SetName: set, DestRegister: unix.NFT_REG_VERDICT, IsDestRegSet: true}
	}
	natted := []expr.Any{
		&expr.Ct{Key: expr.CtKeySTATUS, Register: reg1},
		&expr.Bitwise{SourceRegister: reg1, DestRegister: reg1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(statusDNAT), Xor: make([]byte, 4)},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: reg1, Data: make([]byte, 4)},
	}
	switch chain {
	case chainIn, chainLocal:
		return [][]expr.Any{{&expr.Verdict{Kind: expr.VerdictJump, Chain: chainChoose}}}
	case chainCountIn, chainCountLocal:
		return t.countRules()
	case chainOut:
		return [][]expr.Any{
			append(slices.Clip(natted), &tuple{expr.Ct{Key: t.asked, Register: reg1}, dirOriginal}, t.load(t.behind, t.target),
				&expr.Lookup{SourceRegister: reg1, SetName: setDirect}, &expr.Masq{}),
			append(slices.Clip(natted), &expr.Meta{Key: expr.MetaKeyMARK, Register: reg1}, t.load(behindV4, t.target),
				&expr.Lookup{SourceRegister: reg1, SetName: setDirectFWM}, &expr.Masq{}),
		}
	}
	return [][]expr.Any{
		{&expr.Meta{Key: expr.MetaKeyMARK, Register: reg1}, vmap(setMarks)},
		{t.load(reg1, t.target), protocol, &expr.Payload{DestRegister: t.behind + 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}, vmap(setServices)},
		{t.load(reg1, t.target), protocol, vmap(setPorts)},
	}
}

// statusDNAT is the bit of connections that got another destination.
const statusDNAT = 1 << 5

// choose is the rule that gives a connection one of the service's destinations. It
// adds the map that it looks into.
func (t *nftTable) choose(b *nftBatch, s *Service) []expr.Any {
	slots := s.slots()
	ports := s.Addr.Port() != 0 // without a port the client's stays
	to := t.addr
	if ports {
		to = nftables.MustConcatSetType(t.addr, nftables.TypeInetService)
	}
	id := b.mapOf(nftables.TypeInteger, to, len(slots), func(i int) (key, val []byte) {
		val = slots[i].Addr().AsSlice()
		if ports {
			val = join(val, port(slots[i].Port()))
		}
		return binary.BigEndian.AppendUint32(nil, uint32(i)), val
	})
	var out []expr.Any
	if s.Mark == 0 {
		out = append(out, &expr.Meta{Key: expr.MetaKeyL4PROTO, Register: reg1},
			&expr.Cmp{Op: expr.CmpOpEq, Register: reg1, Data: []byte{byte(protocols[s.Protocol])}})
	}
	out = append(out, &expr.Counter{})
	if s.hashed() {
		out = append(out, t.load(reg1, t.source))
		if g := s.group(); g < s.bits() {
			mask := make([]byte, t.length)
			for i := range g {
				mask[i/8] |= 0x80 >> (i % 8)
			}
			out = append(out, &expr.Bitwise{SourceRegister: reg1, DestRegister: reg1, Len: t.length, Mask: mask, Xor: make([]byte, t.length)})
		}
		out = append(out, &expr.Hash{SourceRegister: reg1, DestRegister: reg1, Length: t.length, Modulus: uint32(len(slots)), Seed: hashSeed, Type: expr.HashTypeJenkins})
	} else {
		out = append(out, &expr.Numgen{Register: reg1, Modulus: uint32(len(slots)), Type: unix.NFT_NG_INCREMENTAL})
	}
	nat := &expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(t.family), RegAddrMin: reg1}
	if ports {
		nat.RegProtoMin = t.behind
	}
	return append(out, &expr.Byteorder{SourceRegister: reg1, DestRegister: reg1, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Lookup{SourceRegister: reg1, DestRegister: reg1, IsDestRegSet: true, SetID: id, SetName: anonymousMap}, nat)
}
