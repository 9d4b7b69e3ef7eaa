package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Options that the DC writes by itself, so that crm_mon and other tools know
// which program, and in which version, decides.
const (
	optionStack   = "cluster-infrastructure"
	optionVersion = "dc-version"
)

const optionBuiltin = "prefer-builtin-agents"

// newClusterOptions are off by default, as in Pacemaker; the first DC of a new cluster turns them on.
var newClusterOptions = []string{optionBuiltin, pengine.AutoRecoveryOption, pengine.StickyOption}

// isNew reports whether nobody has configured the cluster yet. Until its nodes are written, that is
// so in spite of an option: a command that waited for the first quorum comes before the DC's own edit.
func (m *Machine) isNew() bool {
	conf := m.config.First("configuration")
	unused := conf.Path("nodes", "node") == nil && conf.Path("resources").Walk(func(e *cib.Element) bool { return e.Name == "resources" })
	return m.option(optionVersion) == "" && (unused || isEmpty(m.config))
}

// bootstrap is the set in which tools expect the options of the cluster itself.
const bootstrap = "cib-bootstrap-options"

// identifyRetry is how long the DC waits before it writes again what was not
// written, or was overwritten.
const identifyRetry = 3 * time.Second

// identify asks to write which program the DC is, where the configuration says
// something else. It is called for a new cluster, at rest, or beside a slow operation: no
// fail-over waits for this.
func (m *Machine) identify() {
	if m.cfg.Version == "" || m.now.Sub(m.dc.identified) < identifyRetry {
		return
	}
	sets := map[string]*cib.Element{}
	var order []string
	options := [][2]string{{optionStack, m.cfg.Stack}, {optionVersion, m.cfg.Version}}
	for _, name := range newClusterOptions {
		if m.isNew() && m.option(name) == "" {
			options = append(options, [2]string{name, "true"})
		}
	}
	for _, o := range options {
		set, id, value := findOption(m.config, o[0])
		if value == o[1] {
			continue
		}
		if sets[set] == nil {
			sets[set] = cib.New("cluster_property_set", "id", set)
			order = append(order, set)
		}
		sets[set] = sets[set].WithChild(cib.New("nvpair", "id", id, "name", o[0], "value", o[1]))
	}
	if len(order) == 0 {
		return
	}
	m.dc.identified = m.now
	e := Identify{cib.New("crm_config")}
	for _, set := range order {
		e.Config = e.Config.WithChild(sets[set])
	}
	m.do(e)
}

// findOption returns where a cluster option stands, or where it belongs.
func findOption(root *cib.Element, name string) (set, id, value string) {
	for _, s := range root.Path("configuration", "crm_config").All("cluster_property_set") {
		for _, nv := range s.All("nvpair") {
			if nv.Get("name") == name {
				return s.ID(), nv.ID(), nv.Get("value")
			}
		}
	}
	if slices.Contains(newClusterOptions, name) { // crmsh rejects a bootstrap set with an option that it does not know
		return "quorate-options", "quorate-options-" + name, ""
	}
	return bootstrap, bootstrap + "-" + name, ""
}

// ownOption reports whether an option is one that the DC writes by itself.
func ownOption(nv *cib.Element) bool {
	return nv.Get("name") == optionStack || nv.Get("name") == optionVersion || slices.Contains(newClusterOptions, nv.Get("name")) && nv.Get("value") == "true"
}
