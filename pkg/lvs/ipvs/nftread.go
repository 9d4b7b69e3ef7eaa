package ipvs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// read returns what the kernel has; nil is a table that is not whole. It adds the counters to counts.
func (t *nftTable) read(w *wire, counts map[place]count) (o objects, err error) {
	o = objects{}
	var name attrs
	name.text(1, tableName)
	ask := func(typ int, flags uint16, data []byte, answer func(b []byte) error) error {
		return w.exchange(func(b []byte) error { return answer(b[min(4, len(b)):]) }, nftMessage(typ, byte(t.family), flags, data))
	}
	err = ask(unix.NFT_MSG_GETTABLE, 0, name, checkAwake)
	if errors.Is(err, unix.ENOENT) {
		return o, nil
	}
	for chain, hook := range hooks {
		if err != nil {
			break
		}
		which := slices.Clone(name)
		which.text(unix.NFTA_CHAIN_NAME, chain)
		err = ask(unix.NFT_MSG_GETCHAIN, 0, which, func(b []byte) error { return checkHooked(b, hook) })
		if errors.Is(err, unix.ENOENT) {
			err = nil // its rules are missed below, and it returns with them
		}
	}
	if errors.Is(err, errDisabled) {
		return nil, nil
	}
	for _, s := range t.sets() {
		if err != nil {
			break
		}
		which := slices.Clone(name)
		which.text(unix.NFTA_SET_ELEM_LIST_SET, s.name)
		err = ask(unix.NFT_MSG_GETSETELEM, unix.NLM_F_DUMP, which, func(b []byte) error { return decodeElements(b, s.name, o, counts) })
		if errors.Is(err, unix.ENOENT) {
			if err = nil; !s.counts() { // a table of an earlier release lacks those, and distributes all the same
				return nil, nil
			}
		}
	}
	if err == nil {
		err = ask(unix.NFT_MSG_GETRULE, unix.NLM_F_DUMP, name, func(b []byte) error { return decodeRule(b, o, counts) })
	}
	if err != nil {
		return nil, fmt.Errorf("reading the table %s of nftables: %w", tableName, err)
	}
	return o, nil
}

// errDisabled says that packets do not pass the table as they should, whatever rules it has.
var errDisabled = errors.New("the table is dormant, or a base chain was changed")

// checkAwake returns errDisabled for the message of a dormant table.
func checkAwake(data []byte) error {
	return each(data, func(typ uint16, v []byte) error {
		if typ == unix.NFTA_TABLE_FLAGS && len(v) == 4 && binary.BigEndian.Uint32(v)&unix.NFT_TABLE_F_DORMANT != 0 {
			return errDisabled
		}
		return nil
	})
}

// checkHooked returns errDisabled unless the message is of a chain with this hook
// that accepts what its rules leave.
func checkHooked(data []byte, want hook) error {
	const accept = 1
	var at [2]int32
	kind, accepts := "", false
	err := each(data, func(typ uint16, v []byte) error {
		switch typ {
		case unix.NFTA_CHAIN_TYPE:
			kind = text(v)
		case unix.NFTA_CHAIN_POLICY:
			accepts = len(v) == 4 && binary.BigEndian.Uint32(v) == accept
		case unix.NFTA_CHAIN_HOOK:
			return each(v, func(typ uint16, v []byte) error {
				if i := slices.Index([]uint16{unix.NFTA_HOOK_HOOKNUM, unix.NFTA_HOOK_PRIORITY}, typ); i >= 0 && len(v) == 4 {
					at[i] = int32(binary.BigEndian.Uint32(v))
				}
				return nil
			})
		}
		return nil
	})
	if err == nil && (!accepts || want != hook{at[0], at[1], kind}) {
		return errDisabled
	}
	return err
}

// decodeElements adds the elements in a message.
func decodeElements(data []byte, set string, o objects, counts map[place]count) error {
	return each(data, func(typ uint16, v []byte) error {
		if typ != unix.NFTA_SET_ELEM_LIST_ELEMENTS {
			return nil
		}
		return each(v, func(_ uint16, v []byte) error {
			var key, note string
			var counted count
			err := each(v, func(typ uint16, v []byte) error {
				switch typ {
				case unix.NFTA_SET_ELEM_KEY:
					return each(v, func(_ uint16, v []byte) error { key = string(v); return nil })
				case unix.NFTA_SET_ELEM_USERDATA:
					note = comment(v)
				case unix.NFTA_SET_ELEM_EXPR:
					return counted.decode(v)
				}
				return nil
			})
			if o[place{set, key}] = (object{note: note}); counted.packets > 0 {
				counts[place{set, key}] = counted
			}
			return err
		})
	})
}

// comment is the text of user data that is only a comment: of rules and elements alike
// type 0, length, text and a zero.
func comment(v []byte) string {
	if len(v) < 3 || v[0] != 0 || int(v[1]) != len(v)-2 {
		return ""
	}
	return text(v[2:])
}

// decodeRule adds a rule's comment to those of its chain, and what its counter says.
func decodeRule(data []byte, o objects, counts map[place]count) error {
	var chain, note string
	var counted count
	err := each(data, func(typ uint16, v []byte) error {
		switch typ {
		case unix.NFTA_RULE_CHAIN:
			chain = text(v)
		case unix.NFTA_RULE_USERDATA:
			note = comment(v)
		case unix.NFTA_RULE_EXPRESSIONS:
			return each(v, func(_ uint16, v []byte) error { return counted.decode(v) })
		}
		return nil
	})
	p := place{key: chain}
	o[p] = object{note: o[p].note + note + "|"}
	counts[p] = counted
	return err
}

// decode reads an expression, if it is a counter.
func (c *count) decode(data []byte) error {
	name := ""
	return each(data, func(typ uint16, v []byte) error {
		switch {
		case typ == unix.NFTA_EXPR_NAME:
			name = text(v)
		case typ == unix.NFTA_EXPR_DATA && name == "counter":
			return each(v, func(typ uint16, v []byte) error {
				switch {
				case len(v) != 8:
				case typ == unix.NFTA_COUNTER_PACKETS:
					c.packets = binary.BigEndian.Uint64(v)
				case typ == unix.NFTA_COUNTER_BYTES:
					c.bytes = binary.BigEndian.Uint64(v)
				}
				return nil
			})
		}
		return nil
	})
}

// generation is the number of the kernel's rules: each step that changes any, whoever
// takes it, adds 1.
func generation(w *wire) (n uint32, err error) {
	err = w.exchange(func(b []byte) error {
		return each(b[min(4, len(b)):], func(typ uint16, v []byte) error {
			if typ == unix.NFTA_GEN_ID && len(v) == 4 {
				n = binary.BigEndian.Uint32(v)
			}
			return nil
		})
	}, nftMessage(unix.NFT_MSG_GETGEN, unix.AF_UNSPEC, 0, nil))
	if err != nil {
		return 0, fmt.Errorf("asking nftables for the generation of its rules: %w", err)
	}
	return n, nil
}
