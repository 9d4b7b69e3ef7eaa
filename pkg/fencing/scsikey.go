package fencing

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// This file numbers the nodes for fence_scsi, which makes the reservation key of a node
// from the cluster's name and the node's number in the output of "corosync-cmapctl nodelist".
//
// The agent reports success if the key that it is to remove is not on the disk, so a number that
// changes lets a node go on writing. A number therefore never depends on which other nodes exist:
// it follows from the node's name, or from a list in the definition of the device.

const (
	// SCSIAgent is the fence agent, and Command the program that it asks.
	SCSIAgent   = "fence_scsi"
	SCSICommand = "corosync-cmapctl"
	// SCSIParameter is the parameter of a device that lists nodes in the order of corosync.conf.
	// As a part of the device's definition, its change has every node unfenced with its new key.
	SCSIParameter = "pcmk_nodelist"
	// SCSIVariable passes Parameter through the agent to Command. The configuration may have
	// changed since the agent was ordered to run.
	SCSIVariable = "QUORATE_NODELIST"
)

// SCSINode is a node and its number.
type SCSINode struct {
	Name   string
	Number uint64
}

// A key has 16 digits, of which the cluster's name takes four. Numbers made from names have
// all the other twelve, so that none is a position in a list.
const firstNamed, named = 100_000_000_000, 900_000_000_000

// SCSINumber returns the nodes in the order of their numbers. A node in list, the value of
// [SCSIParameter], has its position there. It fails if a key would be ambiguous.
func SCSINumber(names []string, list string) ([]SCSINode, error) {
	positions := map[string]uint64{}
	for i, name := range strings.Split(strings.ToLower(list), ",") {
		name = strings.TrimSpace(name)
		switch _, twice := positions[name]; {
		case name == "":
		case twice:
			return nil, fmt.Errorf("%s names %s twice", SCSIParameter, name)
		case strings.ContainsAny(name, "; \t\r\n"):
			return nil, fmt.Errorf("%s has %q: put commas between the names", SCSIParameter, name)
		default:
			positions[name] = uint64(i)
		}
	}
	var nodes []SCSINode
	for _, name := range names {
		number, listed := positions[strings.ToLower(name)]
		if !listed {
			sum := sha256.Sum256([]byte(strings.ToLower(name)))
			number = firstNamed + binary.BigEndian.Uint64(sum[:])%named
		}
		nodes = append(nodes, SCSINode{name, number})
	}
	slices.SortStableFunc(nodes, func(a, b SCSINode) int { return cmp.Compare(a.Number, b.Number) })
	for i := 1; i < len(nodes); i++ {
		if nodes[i-1].Number == nodes[i].Number {
			return nil, fmt.Errorf("%s and %s would have the same key: add one of them to %s", nodes[i-1].Name, nodes[i].Name, SCSIParameter)
		}
	}
	return nodes, nil
}

// CheckSCSI reports whether a device with these parameters gives each node a key of its own.
func CheckSCSI(names []string, params map[string]string) error {
	if params["key_value"] != "hash" {
		_, err := SCSINumber(names, params[SCSIParameter])
		return err
	}
	owners := map[[2]byte]string{}
	for _, name := range names {
		sum := md5.Sum([]byte(name))
		part := [2]byte(sum[:2]) // the agent takes four hexadecimal digits
		if other, taken := owners[part]; taken {
			return fmt.Errorf("%s and %s have the same key with key_value=hash: remove that parameter", other, name)
		}
		owners[part] = name
	}
	return nil
}
