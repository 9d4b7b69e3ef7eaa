package pcmkimport

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/fencing"
)

// keepKeys sees to it that fence_scsi makes the reservation keys that are on the disks: it writes
// the order of corosync.conf into each device, and refuses names that the import would change.
func (c *conversion) keepKeys() {
	config := c.root.First("configuration")
	resources := config.First("resources")
	isDevice := func(e *cib.Element) bool { return e.Get("class") == "stonith" && e.Get("type") == fencing.SCSIAgent }
	if resources == nil || resources.Walk(func(e *cib.Element) bool { return !isDevice(e) }) {
		return
	}
	if name := c.corosync.get("totem.cluster_name"); strings.ContainsFunc(name.text, special) {
		c.inCorosync(diag.Error, name.line, "rename the cluster under Pacemaker first", "ha.cf cannot hold the cluster name %q, from which fence_scsi makes its keys", name.text)
	}
	if !resources.Walk(func(nv *cib.Element) bool { return nv.Get("name") != "key_value" || nv.Get("value") != "hash" }) {
		for _, n := range config.First("nodes").All("node") {
			if name := n.Get("uname"); name != strings.ToLower(name) {
				c.inCIB(diag.Error, n.Line, "set key_value=id under Pacemaker first", "node %s gets its name in lower case, which changes the key that fence_scsi makes from it", name)
			}
		}
	}
	var names []string
	for _, n := range c.nodes {
		names = append(names, n.name)
	}
	ids := map[string]bool{}
	c.root.Walk(func(e *cib.Element) bool { ids[e.ID()] = true; return true })
	var pin func(e *cib.Element) *cib.Element
	pin = func(e *cib.Element) *cib.Element {
		if isDevice(e) {
			return withNodelist(e, strings.Join(names, ","), ids)
		}
		if len(e.Children) == 0 {
			return e
		}
		children := make([]*cib.Element, len(e.Children))
		for i, child := range e.Children {
			children[i] = pin(child)
		}
		return e.WithChildren(children...)
	}
	c.root = c.root.WithReplaced(config, config.WithReplaced(resources, pin(resources)))
}

// withNodelist gives a device the list, in place of one that an earlier import has left.
// ids are those in use.
func withNodelist(device *cib.Element, list string, ids map[string]bool) *cib.Element {
	free := func(id string) string {
		for ids[id] {
			id += "_"
		}
		ids[id] = true
		return id
	}
	for _, set := range device.All("instance_attributes") {
		rest := slices.DeleteFunc(slices.Clone(set.Children), func(nv *cib.Element) bool { return nv.Get("name") == fencing.SCSIParameter })
		device = device.WithReplaced(set, set.WithChildren(rest...))
	}
	pair := cib.New("nvpair", "id", free(device.ID()+"-"+fencing.SCSIParameter), "name", fencing.SCSIParameter, "value", list)
	for _, set := range device.All("instance_attributes") {
		if set.Get("id-ref") == "" && set.First("rule") == nil {
			return device.WithReplaced(set, set.WithChild(pair))
		}
	}
	return device.WithChild(cib.New("instance_attributes", "id", free(device.ID()+"-instance_attributes")).WithChild(pair))
}
