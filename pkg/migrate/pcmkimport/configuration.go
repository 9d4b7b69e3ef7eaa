package pcmkimport

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
)

const (
	stay     = "remove it from the cluster first, or stay with Pacemaker"
	needsDLM = "needs DLM, which needs Corosync"
)

// unsupportedAgents says why resources of a type cannot be taken over, and what to do.
var unsupportedAgents = map[string][2]string{
	"controld":         {"runs DLM, which needs Corosync", stay},
	"dlm":              {"runs DLM, which needs Corosync", stay},
	"lvmlockd":         {needsDLM, stay},
	"clvm":             {needsDLM, stay},
	"clvmd":            {needsDLM, stay},
	"cmirrord":         {needsDLM, stay},
	"o2cb":             {needsDLM, stay},
	"remote":           {"is a remote node, and Pacemaker Remote is not supported", stay},
	"fence_watchdog":   {"is Pacemaker's stand-in for the watchdog", "remove it and its fencing levels first; stonith-watchdog-timeout then applies to every node"},
	"corosync-notifyd": {"needs Corosync", "remove it first; alert agents report the same events"},
	"fence_sbd":        {"fences through sbd disks, which are not supported", "replace it by a power fence device or by watchdog-only sbd first"},
	"external/sbd":     {"fences through sbd disks, which are not supported", "replace it by a power fence device or by watchdog-only sbd first"},
}

// checkConfiguration finds what this program cannot run.
func (c *conversion) checkConfiguration() {
	for _, p := range cib.Check(c.root) {
		if p.Severity == cib.Error {
			c.inCIB(diag.Error, p.Line, "correct it", "%s", p.Sentence)
		}
	}
	c.root.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		switch e.Name {
		case "bundle":
			c.inCIB(diag.Error, e.Line, stay, "%s is a bundle, and bundles are not supported", e.ID())
		case "primitive", "template":
			c.checkResource(e)
		}
		return true
	})
	if !c.flag("maintenance-mode") {
		c.inCIB(diag.Warning, 0, "before you stop it, run: crm_attribute -n maintenance-mode -v true", "Pacemaker is not in maintenance mode: stopping it now would stop the resources")
	}
	for _, name := range remotePorts {
		if c.root.Get(name) != "" {
			c.inCIB(diag.Warning, c.root.Line, "see quorate remote --help", "%s is left out: remote administration has its own accounts", name)
		}
	}
}

var remotePorts = []string{"remote-tls-port", "remote-clear-port"}

func (c *conversion) flag(option string) bool {
	on, err := cib.ParseBool(c.options[option])
	return on && err == nil
}

func (c *conversion) checkResource(r *cib.Element) {
	refuse := func(e *cib.Element, why, remedy string) {
		c.inCIB(diag.Error, e.Line, remedy, "resource %s %s", r.ID(), why)
	}
	if u, ok := unsupportedAgents[strings.TrimSuffix(r.Get("type"), ".service")]; ok {
		refuse(r, u[0], u[1])
	}
	if r.Get("type") == "drbd" {
		c.inCIB(diag.Warning, r.Line, "until quorate-compat is installed, begin the handlers in drbd.conf with PATH=/run/heartbeat/bin:$PATH",
			"if DRBD has fence handlers for resource %s, the kernel starts them with the system's PATH, where cibadmin is Pacemaker's", r.ID())
	}
	if class := r.Get("class"); class == "nagios" || class == "upstart" {
		refuse(r, "has the class "+class+", which is not supported", "use an OCF agent or a systemd unit")
	}
	r.Walk(func(nv *cib.Element) bool {
		switch name, value := nv.Get("name"), nv.Get("value"); {
		case nv.Name != "nvpair":
		case name == "fstype" && slices.Contains([]string{"gfs", "gfs2", "ocfs2"}, value):
			refuse(nv, "mounts "+strings.ToUpper(value)+", and so "+needsDLM, stay)
		case name == "vg_access_mode" && (value == "lvmlockd" || value == "clvmd"):
			refuse(nv, needsDLM, stay)
		case name == "remote-node":
			refuse(nv, "holds the guest node "+value+", and Pacemaker Remote is not supported", stay)
		case value == "lrm://":
			c.inCIB(diag.Warning, nv.Line, "keep /var/lib/pacemaker/lrm/secrets, or set it again with quorate secret set", "the secret %s of resource %s stays in Pacemaker's files", name, r.ID())
		}
		return true
	})
}

// selfFencing hands the watchdog of sbd to the daemon.
func (c *conversion) selfFencing() {
	if c.flag("have-watchdog") {
		c.directive("watchdog", c.watchdog)
		c.inCIB(diag.Warning, 0, "disable sbd, which holds the device; --watchdog names another", "watchdog-only sbd becomes the directive watchdog %s", c.watchdog)
	}
}

// document returns the configuration for the first start. It is in maintenance mode
// whatever the original says, so that nothing moves before the administrator has looked.
func (c *conversion) document() *cib.Element {
	root := c.root.WithoutAttr("dc-uuid").WithoutAttr("have-quorum")
	for _, name := range remotePorts {
		root = root.WithoutAttr(name)
	}
	conf := lowerNodeNames(root.First("configuration"))
	if options := conf.First("crm_config"); !c.flag("maintenance-mode") {
		conf = conf.WithReplaced(options, withMaintenance(options))
	}
	return root.WithChildren(conf, cib.New("status"))
}

// withMaintenance sets maintenance-mode in the set that overrides all others, and there only.
func withMaintenance(options *cib.Element) *cib.Element {
	const bootstrap, name = "cib-bootstrap-options", "maintenance-mode"
	var first *cib.Element
	var others []*cib.Element
	for _, set := range options.Children {
		if set.IsElement() {
			set = set.WithChildren(slices.DeleteFunc(slices.Clone(set.Children), func(nv *cib.Element) bool { return nv.Get("name") == name })...)
		}
		if set.ID() == bootstrap {
			first = set
		} else {
			others = append(others, set)
		}
	}
	first = cmp.Or(first, cib.New("cluster_property_set", "id", bootstrap))
	first = first.WithChild(cib.New("nvpair", "id", bootstrap+"-"+name, "name", name, "value", "true"))
	return options.WithChildren(append([]*cib.Element{first}, others...)...)
}

// nodeNames are the attributes that hold the name of a node, by element.
var nodeNames = map[string]string{"node": "uname", "rsc_location": "node", "fencing-level": "target"}

// lowerNodeNames writes the names of nodes as ha.cf understands them. Rules ignore case.
func lowerNodeNames(e *cib.Element) *cib.Element {
	if name := e.Get(nodeNames[e.Name]); name != "" {
		return e.WithAttr(nodeNames[e.Name], strings.ToLower(name))
	}
	if len(e.Children) == 0 {
		return e
	}
	children := make([]*cib.Element, len(e.Children))
	for i, child := range e.Children {
		children[i] = lowerNodeNames(child)
	}
	return e.WithChildren(children...)
}
