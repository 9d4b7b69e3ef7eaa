package configcheck

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	table "github.com/quorate/quorate/pkg/config/options"
)

// options are the names of one kind of options.
type options []string

// typesOf returns the types of options by name.
func typesOf(list []table.Option) map[string]string {
	types := map[string]string{}
	for _, o := range list {
		types[o.Name] = o.Type
	}
	return types
}

func namesOf(list []table.Option) options { return slices.Sorted(maps.Keys(typesOf(list))) }

var (
	optionTypes    = sync.OnceValue(func() map[string]string { return typesOf(append(table.Cluster(), table.Device()...)) })
	clusterOptions = sync.OnceValue(func() options {
		return append(namesOf(table.Cluster()), strings.Fields(`last-lrm-refresh haresources-digest prefer-builtin-agents auto-recovery sticky-resources expected-quorum-votes
			node-pending-timeout fencing-enabled fencing-action fencing-timeout fencing-max-attempts fencing-watchdog-timeout
			fencing-reaction stop-removed-resources cancel-removed-actions`)...)
	})
	deviceOptions = sync.OnceValue(func() options {
		return append(namesOf(table.Device()), "provides", "priority", "stonith-timeout")
	})
	resourceOptions = sync.OnceValue(func() options {
		return append(namesOf(table.Primitive()), strings.Fields(`description clone-max clone-min clone-node-max globally-unique interleave
			notify ordered collocated promotable promoted-max promoted-node-max master-max master-node-max container container-attribute-target
			remote-node remote-addr remote-port remote-connect-timeout remote-allow-migrate`)...)
	})
	operationOptions = options(strings.Fields(`timeout interval interval-origin start-delay on-fail enabled record-pending
		role role_after_failure requires description depth OCF_CHECK_LEVEL`))
)

func (c *checker) clusterOptions(root *cib.Element) {
	for _, set := range c.config.First("crm_config").All("cluster_property_set") {
		for _, p := range c.pairs(set) {
			if cib.IsEarlierOption(root, p.name) {
				continue
			}
			// Agents keep their own data in other sets.
			if set.ID() == "cib-bootstrap-options" || Suggest(p.name, clusterOptions()) != "" {
				c.option(set, p, clusterOptions())
			}
		}
	}
}

// meta checks the meta attributes of an object.
func (c *checker) meta(object *cib.Element, known options) {
	for _, p := range c.pairs(object.All("meta_attributes")...) {
		if !strings.Contains(p.name, ".") { // a prefix such as "lvs." marks the data of a tool
			c.option(object, p, known)
		}
	}
}

// option checks one option. Users may invent their own, so an unknown name counts as a
// mistake only if it resembles a known one.
func (c *checker) option(object *cib.Element, p pair, known options) {
	if !slices.Contains(known, p.name) {
		hint, severity := didYouMean(p.name, known), diag.Warning
		if hint == "" && object.Name == "cluster_property_set" && slices.Contains(resourceOptions(), strings.TrimPrefix(p.name, "default-")) {
			hint = "; set " + strings.TrimPrefix(p.name, "default-") + " in rsc_defaults, with quorate option set --meta"
		}
		if hint == "" {
			severity = diag.Info
		}
		c.add(severity, object, p.at, "unknown option %.60q has no effect%s", p.name, hint)
		return
	}
	if text := cib.OptionProblem(p.name, p.value); text != "" {
		c.add(diag.Warning, object, p.at, "%.200s", text)
		return
	}
	c.duration(object, p)
	c.number(object, p)
}

// longestTransitionDelay is where a pause before every recovery stops being plausible.
const longestTransitionDelay = time.Minute

// number checks the numbers and times among the options of the cluster and of fence devices.
func (c *checker) number(object *cib.Element, p pair) {
	if p.value == "" {
		return
	}
	switch optionTypes()[p.name] {
	case "integer":
		if _, err := cib.ParseScore(p.value); err != nil {
			c.add(diag.Warning, object, p.at, "%s=%.60q is not a whole number", p.name, p.value)
		}
	case "time":
		switch d, err := cib.ParseInterval(strings.TrimPrefix(p.value, "-")); { // a negative watchdog timeout is automatic
		case err != nil:
			c.add(diag.Warning, object, p.at, "%s=%.60q is not a time such as 30s or 2min", p.name, p.value)
		case p.name == "transition-delay" && d > longestTransitionDelay:
			c.add(diag.Warning, object, p.at, "%s=%s delays every recovery by %v; a number without a unit means seconds", p.name, p.value, d)
		case d > 0 && d < time.Second && (strings.HasSuffix(p.name, "timeout") || p.name == "cluster-recheck-interval" || p.name == "cluster-delay"):
			c.add(diag.Warning, object, p.at, "%s=%s is only %v; check the unit", p.name, p.value, d)
		}
	}
}

// duration checks the times of operations, where a wrong unit is a common mistake.
func (c *checker) duration(object *cib.Element, p pair) {
	if p.value == "" || !slices.Contains([]string{"timeout", "interval", "start-delay", "release-timeout", "carrier-hold"}, p.name) {
		return
	}
	switch d, err := cib.ParseInterval(p.value); {
	case err != nil:
		c.add(diag.Warning, object, p.at, "%s=%.60q is not a time such as 30s or 2min", p.name, p.value)
	case d > 0 && (p.name == "timeout" && d < time.Second || p.name == "interval" && d < 100*time.Millisecond):
		c.add(diag.Warning, object, p.at, "%s=%s is only %v; check the unit", p.name, p.value, d)
	case d > 7*24*time.Hour:
		c.add(diag.Warning, object, p.at, "%s=%s is more than a week; a number without a unit means seconds", p.name, p.value)
	}
}

var standardActions = strings.Fields("start stop monitor status promote demote notify reload reload-agent restart migrate_to migrate_from validate-all meta-data")

// operations checks the op elements of a resource.
func (c *checker) operations(resource *cib.Element, advertised []string) {
	for _, op := range resource.First("operations").All("op") {
		if name := op.Get("name"); !slices.Contains(standardActions, name) && !slices.Contains(advertised, name) {
			if hint := didYouMean(name, standardActions); hint != "" {
				c.add(diag.Warning, resource, op, "unknown operation %.60q%s", name, hint)
			}
		}
		for _, a := range op.Attrs {
			c.duration(op, pair{a.Name, a.Value, op})
		}
		c.meta(op, operationOptions)
	}
}

// IsOption reports whether the cluster of a document reads an option of this name.
func IsOption(root *cib.Element, name string) bool {
	return slices.Contains(clusterOptions(), name) || slices.Contains(deviceOptions(), name) || cib.IsEarlierOption(root, name)
}
