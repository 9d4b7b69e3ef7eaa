package ipvs

import (
	"cmp"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"
)

// nftBatch gathers changes of a table that take effect in one step. The library's own
// has every message acknowledged and every rule sent back, which costs more than the
// changes do.
type nftBatch struct {
	table *nftTable
	// name is that of the table, if it is not the one of the services.
	name string
	msgs []message
	// maps counts the maps without a name, which have a number within the batch.
	maps uint32
	err  error
}

// anonymousMap is what the kernel makes a name of.
const anonymousMap = "__map%d"

// nftMessage begins a message for a family.
func nftMessage(typ int, fam byte, flags uint16, data []byte) message {
	return message{unix.NFNL_SUBSYS_NFTABLES<<8 | uint16(typ), flags, append([]byte{fam, unix.NFNETLINK_V0, 0, 0}, data...)}
}

// add adds a message about the table, whose name is attribute 1 of all of them.
func (b *nftBatch) add(typ int, flags uint16, f func(a *attrs)) {
	a := make(attrs, 0, 256)
	a.text(1, cmp.Or(b.name, tableName))
	if f != nil {
		f(&a)
	}
	b.msgs = append(b.msgs, nftMessage(typ, byte(b.table.family), flags, a))
}

// chain creates a chain unless it is there.
func (b *nftBatch) chain(name string) {
	b.add(unix.NFT_MSG_NEWCHAIN, unix.NLM_F_CREATE, func(a *attrs) {
		a.text(unix.NFTA_CHAIN_NAME, name)
		if h, ok := hooks[name]; ok {
			a.hook(uint32(h.number), uint32(h.priority), h.kind)
		}
	})
}

// hook makes a chain a base chain.
func (a *attrs) hook(number, priority uint32, kind string) {
	a.nest(unix.NFTA_CHAIN_HOOK, func() {
		a.number(unix.NFTA_HOOK_HOOKNUM, number)
		a.number(unix.NFTA_HOOK_PRIORITY, priority)
	})
	a.text(unix.NFTA_CHAIN_TYPE, kind)
}

// flush removes the rules of a chain.
func (b *nftBatch) flush(chain string) {
	b.add(unix.NFT_MSG_DELRULE, 0, func(a *attrs) { a.text(unix.NFTA_RULE_CHAIN, chain) })
}

// rule adds a rule with a comment.
func (b *nftBatch) rule(chain, note string, exprs []expr.Any) {
	b.add(unix.NFT_MSG_NEWRULE, unix.NLM_F_CREATE|unix.NLM_F_APPEND, func(a *attrs) {
		a.text(unix.NFTA_RULE_CHAIN, chain)
		a.nest(unix.NFTA_RULE_EXPRESSIONS, func() {
			for _, e := range exprs {
				if ct, ok := e.(*tuple); ok {
					a.nest(unix.NFTA_LIST_ELEM, func() { ct.encode(a) })
					continue
				}
				data, err := expr.Marshal(byte(b.table.family), e)
				if err != nil && b.err == nil {
					b.err = err
				}
				a.bytes(unix.NFTA_LIST_ELEM|unix.NLA_F_NESTED, data)
			}
		})
		a.bytes(unix.NFTA_RULE_USERDATA, userdata.AppendString(nil, userdata.TypeComment, note))
	})
}

// tuple is an address or port of one direction of a connection. The library
// knows only a form of it that makes the program nft fail.
type tuple struct {
	expr.Ct
	direction byte
}

// The directions of a connection.
const dirOriginal, dirReply = 0, 1

func (o *tuple) encode(a *attrs) {
	a.text(unix.NFTA_EXPR_NAME, "ct")
	a.nest(unix.NFTA_EXPR_DATA, func() {
		a.number(unix.NFTA_CT_KEY, uint32(o.Key))
		a.number(unix.NFTA_CT_DREG, o.Register)
		a.bytes(unix.NFTA_CT_DIRECTION, []byte{o.direction})
	})
}

// set creates a named set.
func (b *nftBatch) set(s nftSet) {
	b.maps++
	b.add(unix.NFT_MSG_NEWSET, unix.NLM_F_CREATE, func(a *attrs) {
		a.text(unix.NFTA_SET_NAME, s.name)
		if s.verdicts {
			a.number(unix.NFTA_SET_FLAGS, unix.NFT_SET_MAP)
			a.number(unix.NFTA_SET_DATA_TYPE, unix.NFT_DATA_VERDICT)
		}
		a.number(unix.NFTA_SET_KEY_TYPE, s.key.GetNFTMagic())
		a.number(unix.NFTA_SET_KEY_LEN, s.key.Bytes)
		a.number(unix.NFTA_SET_ID, b.maps)
		if s.counts() {
			a.nest(setExpr, func() { a.text(unix.NFTA_EXPR_NAME, "counter") })
		}
		if s.name == setMarks { // so that the program nft prints them as they are: of this machine's order
			a.bytes(unix.NFTA_SET_USERDATA, userdata.AppendUint32(nil, userdata.NFTNL_UDATA_SET_KEYBYTEORDER, 1))
		}
	})
}

// mapOf creates a map without a name, for one rule, and returns its number.
func (b *nftBatch) mapOf(key, val nftables.SetDatatype, n int, element func(i int) (key, val []byte)) uint32 {
	b.maps++
	id := b.maps
	b.add(unix.NFT_MSG_NEWSET, unix.NLM_F_CREATE, func(a *attrs) {
		a.text(unix.NFTA_SET_NAME, anonymousMap)
		a.number(unix.NFTA_SET_FLAGS, unix.NFT_SET_ANONYMOUS|unix.NFT_SET_CONSTANT|unix.NFT_SET_MAP)
		a.number(unix.NFTA_SET_KEY_TYPE, key.GetNFTMagic())
		a.number(unix.NFTA_SET_KEY_LEN, key.Bytes)
		a.number(unix.NFTA_SET_DATA_TYPE, val.GetNFTMagic())
		a.number(unix.NFTA_SET_DATA_LEN, val.Bytes)
		a.number(unix.NFTA_SET_ID, id)
		a.nest(unix.NFTA_SET_DESC, func() { a.number(unix.NFTA_SET_DESC_SIZE, uint32(n)) })
		// So that the program nft prints the numbers in their order: big endian.
		a.bytes(unix.NFTA_SET_USERDATA, userdata.AppendUint32(nil, userdata.NFTNL_UDATA_SET_KEYBYTEORDER, 2))
	})
	b.elements(unix.NFT_MSG_NEWSETELEM, anonymousMap, id, n, func(a *attrs, i int) {
		k, v := element(i)
		a.value(unix.NFTA_SET_ELEM_KEY, k)
		a.value(unix.NFTA_SET_ELEM_DATA, v)
	})
	return id
}

// value adds data as elements of sets have it.
func (a *attrs) value(typ uint16, v []byte) { a.nest(typ, func() { a.bytes(unix.NFTA_DATA_VALUE, v) }) }

// atOnce bounds the elements of one message, as the length of an attribute has 16 bits
// and an element at most 350 bytes.
const atOnce = 180

// elements adds or deletes n elements of a set.
func (b *nftBatch) elements(typ int, set string, id uint32, n int, f func(a *attrs, i int)) {
	for from := 0; from < n; from += atOnce {
		b.add(typ, unix.NLM_F_CREATE, func(a *attrs) {
			a.text(unix.NFTA_SET_ELEM_LIST_SET, set)
			if id != 0 {
				a.number(unix.NFTA_SET_ELEM_LIST_SET_ID, id)
			}
			a.nest(unix.NFTA_SET_ELEM_LIST_ELEMENTS, func() {
				for i := from; i < min(n, from+atOnce); i++ {
					a.nest(unix.NFTA_LIST_ELEM, func() { f(a, i) })
				}
			})
		})
	}
}

// named adds or deletes elements of a named set.
func (b *nftBatch) named(typ int, set string, list []entry) {
	b.elements(typ, set, 0, len(list), func(a *attrs, i int) {
		e := &list[i]
		a.value(unix.NFTA_SET_ELEM_KEY, []byte(e.key))
		if typ == unix.NFT_MSG_DELSETELEM {
			return
		}
		if e.service != nil {
			a.nest(unix.NFTA_SET_ELEM_DATA, func() {
				a.nest(unix.NFTA_DATA_VERDICT, func() {
					a.number(unix.NFTA_VERDICT_CODE, verdictGoto)
					a.text(unix.NFTA_VERDICT_CHAIN, e.service.chain())
				})
			})
		}
		if e.note != "" {
			a.bytes(unix.NFTA_SET_ELEM_USERDATA, userdata.AppendString(nil, userdata.NFTNL_UDATA_SET_ELEM_COMMENT, e.note))
		}
	})
}

// verdictGoto is -4, the verdict that leads to a chain and not back.
const verdictGoto = ^uint32(3)

// entry is an element of a named set.
type entry struct {
	key string
	object
}

// replace adds what makes the kernel have want instead of have; have nil is a table that
// is not whole.
func (b *nftBatch) replace(have, want objects) {
	if have == nil {
		b.add(unix.NFT_MSG_NEWTABLE, unix.NLM_F_CREATE, nil) // so that deleting it is no error
		b.add(unix.NFT_MSG_DELTABLE, 0, nil)
	}
	if len(want) == 0 {
		if len(have) > 0 {
			b.add(unix.NFT_MSG_DELTABLE, 0, nil)
		}
		return
	}
	fresh := len(have) == 0
	if fresh {
		b.add(unix.NFT_MSG_NEWTABLE, unix.NLM_F_CREATE, nil)
	}
	for _, s := range b.table.sets() {
		if fresh || s.counts() && have[place{key: chainCountIn}].note != countNotes {
			b.set(s)
		}
	}
	// Nothing may lead to a chain that goes, or to one that is not there yet.
	gone, dead := have.without(want)
	added, chains := want.without(have)
	for _, s := range b.table.sets() {
		b.named(unix.NFT_MSG_DELSETELEM, s.name, gone[s.name])
	}
	for _, c := range dead {
		if _, stays := want[place{key: c.key}]; !stays {
			b.flush(c.key)
			b.add(unix.NFT_MSG_DELCHAIN, 0, func(a *attrs) { a.text(unix.NFTA_CHAIN_NAME, c.key) })
		}
	}
	for _, c := range chains {
		b.chain(c.key)
		if !fresh {
			b.flush(c.key)
		}
	}
	for _, c := range chains {
		if c.service != nil {
			b.rule(c.key, strings.TrimSuffix(c.note, "|"), b.table.choose(b, c.service))
			continue
		}
		rules := b.table.baseRules(c.key)
		for i, note := range strings.Split(strings.TrimSuffix(c.note, "|"), "|") {
			b.rule(c.key, note, rules[i])
		}
	}
	for _, s := range b.table.sets() {
		b.named(unix.NFT_MSG_NEWSETELEM, s.name, added[s.name])
	}
}

// without lists what of o is missing in other, or is something else there: elements by
// their set, and chains.
func (o objects) without(other objects) (elements map[string][]entry, chains []entry) {
	elements = map[string][]entry{}
	for p, x := range o {
		if y, ok := other[p]; ok && y.note == x.note {
			continue
		}
		if p.set == "" {
			chains = append(chains, entry{p.key, x})
		} else {
			elements[p.set] = append(elements[p.set], entry{p.key, x})
		}
	}
	return elements, chains
}

// commit sends what several batches gathered, as one.
func commit(w *wire, batches ...*nftBatch) error {
	// The number of the subsystem is in the byte order of the network.
	bound := []byte{unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES}
	msgs := []message{{typ: unix.NFNL_MSG_BATCH_BEGIN, data: bound}}
	for _, b := range batches {
		if b.err != nil {
			return b.err
		}
		msgs = append(msgs, b.msgs...)
	}
	if len(msgs) == 1 {
		return nil
	}
	return w.exchange(nil, append(msgs, message{typ: unix.NFNL_MSG_BATCH_END, data: bound})...)
}
