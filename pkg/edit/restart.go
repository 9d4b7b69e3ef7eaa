package edit

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// restartPatience is how long a request waits for what must stop before it.
const restartPatience = time.Hour

// partsOf describes the primitives of a resource.
func partsOf(root *cib.Element, id string, now time.Time) (parts []health.Resource, err error) {
	res, err := pengine.Schedule(root, now, pengine.Options{StatusOnly: true, LocalOnly: true})
	if err != nil {
		return nil, err
	}
	for _, instances := range health.Primitives(res) {
		if r := health.Describe(instances); r.Within(id) {
			parts = append(parts, r)
		}
	}
	return parts, nil
}

// RestartOrder returns the nodes on which a resource runs. Those where it is promoted come last.
func RestartOrder(root *cib.Element, id string, now time.Time) ([]string, error) {
	parts, err := partsOf(root, id, now)
	if err != nil {
		return nil, err
	}
	var nodes, promoted []string
	for _, r := range parts {
		nodes, promoted = append(nodes, r.Nodes...), append(promoted, r.Promoted...)
	}
	if len(nodes) == 0 {
		return nil, fmt.Errorf("%w: %s is not running; see quorate why %[2]s", ErrInvalid, id)
	}
	nodes = slices.DeleteFunc(nodes, func(n string) bool { return slices.Contains(promoted, n) })
	return slices.Compact(append(slices.Sorted(slices.Values(nodes)), slices.Sorted(slices.Values(promoted))...)), nil
}

// DatabaseIn returns the name of the PostgreSQL database whose servers a resource is, or "".
func DatabaseIn(e *cib.Element) string {
	if i := slices.IndexFunc(resourcesIn(e), definition.IsServer); i >= 0 {
		return resourcesIn(e)[i].ID()
	}
	return ""
}

// histories returns the lrm_resource of each instance of a primitive on a node.
func histories(root *cib.Element, id, node string) (list []*cib.Element) {
	for _, state := range root.First("status").All("node_state") {
		for _, r := range state.Path("lrm", "lrm_resources").All("lrm_resource") {
			if state.Get("uname") == node && cib.BaseID(r.ID()) == id {
				list = append(list, r)
			}
		}
	}
	return list
}

// restart asks the scheduler to restart what runs of a resource on one node.
func (c *Change) restart(e *cib.Element, name string, now time.Time) error {
	if database := DatabaseIn(e); database != "" {
		return fmt.Errorf("%w: %s is a database, whose servers restart in an order of their own: quorate postgres restart %s", ErrInvalid, e.ID(), database)
	}
	if strings.HasPrefix(Value(c.Live.Path("configuration", "crm_config"), "cluster_property_set", "dc-version"), "0.3.") {
		return fmt.Errorf("%w: the DC runs Quorate 0.3, which takes no such request; finish the upgrade, or use crm_resource --restart", ErrInvalid)
	}
	node, err := findNode(c.Want, name)
	if err != nil {
		return err
	}
	parts, err := partsOf(c.Live, e.ID(), now)
	if err != nil {
		return err
	}
	name = node.Get("uname")
	c.Title, c.Guarded = fmt.Sprintf("Restart %s on %s", e.ID(), name), true
	if parts = slices.DeleteFunc(parts, func(r health.Resource) bool { return !slices.Contains(r.Nodes, name) }); len(parts) == 0 {
		return fmt.Errorf("%w: %s is not running on %s", ErrInvalid, e.ID(), name)
	}
	for _, r := range parts {
		if slices.Contains(r.ActionOn, name) {
			return fmt.Errorf("%w: %s is %s on %s just now; try again afterwards", ErrInvalid, r.ID, r.Action, name)
		}
		q := pengine.Restart{Node: name, Until: now.Add(restartPatience)}
		for _, history := range histories(c.Live, r.ID, name) {
			q.After = append(q.After, pengine.LastOperation(history).Get("transition-key"))
		}
		x, _ := Find(c.Want, r.ID) // it is a part of e
		c.replace(x, c.withPairs(x, "meta_attributes", Pair{pengine.RestartAttribute, q.String()}))
	}
	return c.rehearseRestart(parts, name, now)
}

// rehearseRestart refuses a restart that would not take place, or would end after the stop.
func (c *Change) rehearseRestart(parts []health.Resource, node string, now time.Time) error {
	res, err := pengine.Schedule(c.Want, now, pengine.Options{LocalOnly: true})
	if err != nil {
		return err
	}
	for _, r := range parts {
		ops := Outstanding(res, map[string]bool{r.ID: true})
		switch {
		case !slices.Contains(ops, Operation{"stop", r.ID, node}):
			return fmt.Errorf("%w: the cluster would not stop %s, because it or what depends on it is in maintenance, unmanaged or blocked; see quorate why %[2]s", ErrInvalid, r.ID)
		case !slices.Contains(ops, Operation{"start", r.ID, node}):
			return fmt.Errorf("%w: the cluster would not start %s on %s again; see quorate why %[2]s", ErrInvalid, r.ID, node)
		}
	}
	for _, a := range res.Graph.Actions {
		if a.Kind == pengine.CRMEvent && a.Operation == "stonith" {
			c.Objections = append(c.Objections, fmt.Sprintf("%s has not been fenced, and %s may not start again before that", a.Node, c.Subject))
		}
	}
	return nil
}

// requestsIn returns the restarts that a resource is asked for on a node, by primitive.
func requestsIn(e *cib.Element, node string) map[string]pengine.Restart {
	requests := map[string]pengine.Restart{}
	for _, x := range resourcesIn(e) {
		if q := pengine.ParseRestart(Value(x, "meta_attributes", pengine.RestartAttribute)); q.Node != "" && strings.EqualFold(q.Node, node) {
			requests[x.ID()] = q
		}
	}
	return requests
}

// Restarted fails unless a document shows that a resource has stopped on the node since it was asked to, and runs there again.
func Restarted(root *cib.Element, id, node string, now time.Time) error {
	e, err := Find(root, id)
	if err != nil {
		return err
	}
	parts, err := partsOf(root, id, now)
	if err != nil {
		return err
	}
	requests := requestsIn(e, node)
	if len(requests) == 0 {
		return fmt.Errorf("another command has replaced or ended the restart of %s; see quorate cib log", id)
	}
	for _, r := range parts {
		q, asked := requests[r.ID]
		started := func(history *cib.Element) bool { // a probe proves no restart
			last := pengine.LastOperation(history)
			return !q.Awaits(history) && slices.Contains([]string{"start", "promote"}, last.Get("operation")) && last.Get("rc-code") == "0"
		}
		switch {
		case !asked:
		case !slices.Contains(r.Nodes, q.Node):
			return fmt.Errorf("%s has not started again on %s, and is %s; see quorate why %[1]s", r.ID, q.Node, r.Summary())
		case !slices.ContainsFunc(histories(root, r.ID, q.Node), started):
			return fmt.Errorf("the status shows no restart of %s on %s; see quorate events", r.ID, q.Node)
		}
	}
	return nil
}

// EndRestart takes the requests for a node out of a resource, whether or not they have been carried out.
func EndRestart(root *cib.Element, id, node string) (*Change, error) {
	c := &Change{Title: "End the restart of " + id, Live: root, Want: root}
	e, err := Find(root, id)
	for primitive := range requestsIn(e, node) {
		x, _ := Find(c.Want, primitive) // it is a part of e
		c.replace(x, c.withPairs(x, "meta_attributes", Pair{Name: pengine.RestartAttribute}))
	}
	return c, err
}
