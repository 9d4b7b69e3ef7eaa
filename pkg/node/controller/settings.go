package controller

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// settings is what a machine reads from the configuration at every tick.
type settings struct {
	root    *cib.Element
	ids     map[string]string // of the cluster nodes, by name
	options map[string]string // of the cluster
	timed   bool              // the options change with the time
}

// read returns the settings of the newest configuration; nobody changes them.
func (m *Machine) read() *settings {
	if m.settings.root != m.config {
		m.settings = settings{m.config, nodeIDs(m.config), pengine.ClusterOptions(m.config, m.now), timed(m.config)}
	} else if m.settings.timed {
		m.settings.options = pengine.ClusterOptions(m.config, m.now)
	}
	return &m.settings
}

// nodeIDs returns the ids of the cluster nodes of a configuration by name.
func nodeIDs(config *cib.Element) map[string]string {
	out := map[string]string{}
	for _, n := range config.Path("configuration", "nodes").All("node") {
		switch n.Get("type") {
		case "", "member", "normal":
			out[n.Get("uname")] = n.ID()
		}
	}
	return out
}

// timed reports whether the cluster options of a document depend on rules.
func timed(root *cib.Element) bool {
	sets := root.Path("configuration", "crm_config").All("cluster_property_set")
	return slices.ContainsFunc(sets, func(set *cib.Element) bool { return set.First("rule") != nil })
}

// Option returns the value of a cluster option of a document as the policy engine
// reads it, or "". Date rules are evaluated by the system clock; a caller with a
// clock of its own uses [pengine.ClusterOptions].
func Option(root *cib.Element, name string) string {
	return pengine.ClusterOptions(root, time.Now())[cib.OptionName(name)]
}

func (m *Machine) option(name string) string { return m.read().options[name] }

func (m *Machine) interval(option string, def time.Duration) time.Duration {
	s := m.option(option)
	if s == "" {
		return def
	}
	d, err := cib.ParseInterval(s)
	if err != nil {
		return def
	}
	return d
}
