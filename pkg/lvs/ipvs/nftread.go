package ipvs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// read returns what the kernel has; nil is a table that is not whole. Connections
// counts what came to each chain.
func (t *nftTable) read(w *wire) (o objects, connections map[string]uint64, err error) {
	o, connections = objects{}, map[string]uint64{}
	var name attrs
	name.text(1, tableName)
	ask := func(typ int, flags uint16, data []byte, answer func(b []byte) error) error {
		return w.exchange(func(b []byte) error { return answer(b[min(4, len(b)):]) }, nftMessage(typ, byte(t.family), flags, data))
	}
	err = ask(unix.NFT_MSG_GETTABLE, 0, name, checkAwake)
	if errors.Is(err, unix.ENOENT) {
		return o, connections, nil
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
		return nil, nil, nil
	}
	for _, s := range t.sets() {
		if err != nil {
			break
		}
		which := slices.Clone(name)
		which.text(unix.NFTA_SET_ELEM_LIST_SET, s.name)
		err = ask(unix.NFT_MSG_GETSETELEM, unix.NLM_F_DUMP, which, func(b []byte) error { return decodeElements(b, s.name, o) })
		if errors.Is(err, unix.ENOENT) {
			return nil, nil, nil
		}
	}
	if err == nil {
		err = ask(unix.NFT_MSG_GETRULE, unix.NLM_F_DUMP, name, func(b []byte) error { return decodeRule(b, o, connections) })
	}
	if err != nil {
		return nil, nil, fmt.Errorf("reading the table %s of nftables: %w", tableName, err)
	}
	return o, connections, nil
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

// checkHooked returns errDisabled unless the message is of a NAT chain with this hook and
// priority that accepts what its rules leave.
func checkHooked(data []byte, want [2]int32) error {
	const accept = 1
	var hook [2]int32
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
					hook[i] = int32(binary.BigEndian.Uint32(v))
				}
				return nil
			})
		}
		return nil
	})
	if err == nil && (kind != "nat" || !accepts || hook != want) {
		return errDisabled
	}
	return err
}

// decodeElements adds the elements in a message.
func decodeElements(data []byte, set string, o objects) error {
	return each(data, func(typ uint16, v []byte) error {
		if typ != unix.NFTA_SET_ELEM_LIST_ELEMENTS {
			return nil
		}
		return each(v, func(_ uint16, v []byte) error {
			var key, note string
			err := each(v, func(typ uint16, v []byte) error {
				switch typ {
				case unix.NFTA_SET_ELEM_KEY:
					return each(v, func(_ uint16, v []byte) error { key = string(v); return nil })
				case unix.NFTA_SET_ELEM_USERDATA:
					note = comment(v)
				}
				return nil
			})
			o[place{set, key}] = object{note: note}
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
func decodeRule(data []byte, o objects, connections map[string]uint64) error {
	var chain, note string
	var count uint64
	err := each(data, func(typ uint16, v []byte) error {
		switch typ {
		case unix.NFTA_RULE_CHAIN:
			chain = text(v)
		case unix.NFTA_RULE_USERDATA:
			note = comment(v)
		case unix.NFTA_RULE_EXPRESSIONS:
			return each(v, func(_ uint16, v []byte) error { return decodeCounter(v, &count) })
		}
		return nil
	})
	p := place{key: chain}
	o[p] = object{note: o[p].note + note + "|"}
	connections[chain] += count
	return err
}

// decodeCounter reads the packets of an expression, if it is a counter.
func decodeCounter(data []byte, count *uint64) error {
	name := ""
	return each(data, func(typ uint16, v []byte) error {
		switch {
		case typ == unix.NFTA_EXPR_NAME:
			name = text(v)
		case typ == unix.NFTA_EXPR_DATA && name == "counter":
			return each(v, func(typ uint16, v []byte) error {
				if typ == unix.NFTA_COUNTER_PACKETS && len(v) == 8 {
					*count = binary.BigEndian.Uint64(v)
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
