package nodecore

import (
	"crypto/sha1"
	"time"
	"uuid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/controller"
)

// Sign encodes a change with its time and the node that it comes from.
func Sign(op cib.Op, now time.Time, self string) []byte {
	op.LastWritten, op.Origin = now.UTC().Format(time.ANSIC), self
	return cib.EncodeOp(op)
}

// AddNode is the change that writes a node into the configuration.
func AddNode(e controller.AddNode) cib.Op {
	return cib.Op{Verb: cib.VerbCreate, Scope: "nodes", Client: "crmd", Why: "Add the node " + e.Name, XML: cib.New("node", "id", e.ID, "uname", e.Name)}
}

// Identify is the change that writes which program and version the DC is.
func Identify(e controller.Identify) cib.Op {
	return cib.Op{Verb: cib.VerbModify, Scope: "crm_config", AllowCreate: true, Client: "crmd", Why: "Set the options that the DC maintains", XML: e.Config}
}

// ForgetTicket is the change that takes a ticket out if it is still as it was.
func ForgetTicket(e controller.ForgetTicket) cib.Op {
	return cib.Op{Verb: cib.VerbDelete, Scope: "status", Client: "crmd", XML: e.State}
}

// Import is the change that makes a candidate the configuration, in place of the
// present one. Its id makes a repeat by the next DC harmless; a candidate for a
// cluster without any configuration may have a lower version than the cluster
// has reached.
func Import(e controller.Import, present *cib.Element) (id string, op cib.Op) {
	root, now := withoutStatus(e.Root), cib.VersionOf(present)
	if cib.VersionOf(root).Compare(now) < 0 {
		root = cib.WithVersion(root, now)
	}
	return nameUUID(cib.PrintCompact(root)).String(), cib.Op{Verb: cib.VerbReplace, Client: "crmd", XML: root}
}

// nameUUID returns the version 5 UUID of a name in the OID namespace (RFC 9562), which package uuid lacks.
func nameUUID(name []byte) uuid.UUID {
	space := uuid.MustParse("6ba7b812-9dad-11d1-80b4-00c04fd430c8")
	sum := sha1.Sum(append(space[:], name...))
	sum[6], sum[8] = sum[6]&0x0f|0x50, sum[8]&0x3f|0x80
	return uuid.UUID(sum[:16])
}

// NodeAttribute is the change that sets or deletes an attribute in the
// configuration of a node; set "" means the usual one.
func NodeAttribute(nodeID, set, name, value string, del bool) cib.Op {
	if set == "" {
		set = "nodes-" + nodeID
	}
	nv := cib.New("nvpair", "id", set+"-"+name, "name", name)
	if del {
		return cib.Op{Verb: cib.VerbDelete, Scope: "nodes", XML: nv}
	}
	return cib.Op{Verb: cib.VerbModify, Scope: "nodes", AllowCreate: true,
		XML: cib.New("node", "id", nodeID).WithChild(
			cib.New("instance_attributes", "id", set).WithChild(nv.WithAttr("value", value)))}
}
