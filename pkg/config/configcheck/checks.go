package configcheck

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
)

// circularChecks finds a resource that needs a process or unit which the cluster only starts together with it.
// No other node would ever pass that check.
func (c *checker) circularChecks() {
	processes := map[string]string{}  // by the attribute that their check sets
	unit := map[string]*cib.Element{} // the primitive or group at the top, by the id of each part
	for _, top := range c.config.First("resources").Children {
		top.Walk(func(e *cib.Element) bool {
			if e.Name != "primitive" && e.Name != "group" {
				return true
			}
			if top.Name == "primitive" || top.Name == "group" {
				unit[e.ID()] = top
			}
			if e.Get("type") == "Track" {
				params := map[string]string{}
				for _, p := range c.pairs(e.All("instance_attributes")...) {
					params[p.name] = p.value
				}
				if params["check"] == "process" || params["check"] == "systemd" {
					processes[params["name"]] = strings.TrimSuffix(params["request"], ".service")
				}
			}
			return true
		})
	}
	for _, l := range c.config.First("constraints").All("rsc_location") {
		rule, checked := l.First("rule"), unit[l.Get("rsc")]
		process := processes[rule.First("expression").Get("attribute")]
		if process == "" || checked == nil || rule.Get("score") != "-INFINITY" {
			continue
		}
		together := []*cib.Element{checked}
		for _, x := range c.config.First("constraints").All("rsc_colocation") {
			a, b := unit[x.Get("rsc")], unit[x.Get("with-rsc")]
			if score, _ := cib.ParseScore(x.Get("score")); score >= cib.Infinity && (a == checked || b == checked) {
				together = append(together, a, b)
			}
		}
		var parts []*cib.Element
		for _, top := range together {
			parts = append(append(parts, top), top.All("primitive")...)
		}
		if i := slices.IndexFunc(parts, func(e *cib.Element) bool { return strings.TrimSuffix(e.Get("type"), ".service") == process }); i >= 0 {
			c.add(diag.Error, l, l, "%s can never fail over: it needs the process %s, which %s only starts on the same node; remove the check, for the cluster monitors %[3]s itself, or make %[3]s a clone",
				l.Get("rsc"), process, parts[i].ID())
		}
	}
}
