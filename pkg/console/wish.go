package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/attr"
	"github.com/quorate/quorate/pkg/cli/resource"
	"github.com/quorate/quorate/pkg/client"
)

// Wish is a change that a user asks for.
type Wish struct {
	// Do is standby or active (Node); start, stop, clear or cleanup (Resource); move
	// (Resource to Node, for the time Span as PT1H, "" without end); option (Name gets
	// Value, "" for the default).
	Do                          string
	Node, Resource, Name, Value string
	Span                        string
}

// Errors of a wish that cannot be; the sentence around them tells more.
var (
	errUnknown = errors.New("the configuration has no such object")
	errInvalid = errors.New("the value is not one that it can have")
)

// Change is what a wish comes to.
type Change struct {
	// Title says what it does.
	Title string
	// Live is the document without what Requests take out of the status, Want the one
	// with the configuration that is wished for.
	Live, Want *cib.Element
	// Requests are to be made after the change of the configuration.
	Requests []*client.Request
}

// Work works a wish out for the document as it is.
func (w Wish) Work(root *cib.Element, now time.Time) (*Change, error) {
	c := &Change{Live: root, Want: root}
	var ops []cib.Op
	var err error
	switch w.Do {
	case "standby", "active":
		ops, err = w.standby(c)
	case "start", "stop":
		c.Title = map[string]string{"start": "Start ", "stop": "Stop "}[w.Do] + w.Resource
		ops, err = w.role(root)
	case "move":
		ops, err = w.move(c, now)
	case "clear":
		c.Title = "End the moves and bans of " + w.Resource
		ops = removed(resource.Temporary(root, w.Resource, "", true))
	case "cleanup":
		c.Title = "Forget the failures of " + w.Resource + " and look at it again"
		c.Requests, err = w.cleanup(root)
	case "option":
		ops, err = w.option(c)
	default:
		err = fmt.Errorf("%w: there is no action %q", errInvalid, w.Do)
	}
	for _, op := range ops {
		if err == nil {
			op.Unchecked = true // the whole is checked
			c.Want, err = cib.ApplyOp(c.Want, op)
		}
	}
	return c, err
}

// find returns the element of a resource.
func find(root *cib.Element, id string) (found *cib.Element, err error) {
	root.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		if e.ID() == id && slices.Contains([]string{"primitive", "group", "clone", "master", "bundle"}, e.Name) {
			found = e
		}
		return found == nil
	})
	if found == nil {
		return nil, fmt.Errorf("%w: resource %q", errUnknown, id)
	}
	return found, nil
}

// cleanup has each primitive of a resource forgotten: the daemon knows no others.
func (w Wish) cleanup(root *cib.Element) (list []*client.Request, err error) {
	e, err := find(root, w.Resource)
	e.Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" {
			list = append(list, &client.Request{Verb: client.VerbCleanup, Resource: e.ID()})
		}
		return true
	})
	return list, err
}

// standby takes a node out of service or back; what was set until the next reboot ends
// with both.
func (w Wish) standby(c *Change) ([]cib.Op, error) {
	value := "on"
	c.Title = "Set " + w.Node + " to standby"
	if w.Do == "active" {
		value, c.Title = "off", "Set "+w.Node+" active"
	}
	op, ok := attr.StandbyOp(c.Live, w.Node, value)
	if !ok {
		return nil, fmt.Errorf("%w: node %q", errUnknown, w.Node)
	}
	for _, n := range c.Live.Path("status").All("node_state") {
		if n.Get("uname") != w.Node {
			continue
		}
		for _, set := range n.First("transient_attributes").All("instance_attributes") {
			for _, nv := range set.All("nvpair") {
				if nv.Get("name") != "standby" {
					continue
				}
				live, err := cib.ApplyOp(c.Live, cib.Op{Verb: cib.VerbDelete, Scope: "status", XML: cib.New("nvpair", "id", nv.ID())})
				if err != nil {
					return nil, err
				}
				c.Live, c.Want = live, live
				c.Requests = []*client.Request{{Verb: client.VerbAttr, Node: w.Node, Attr: &client.AttrUpdate{Name: "standby"}}}
			}
		}
	}
	return []cib.Op{op}, nil
}

// role sets target-role to Stopped, or takes it away.
func (w Wish) role(root *cib.Element) ([]cib.Op, error) {
	e, err := find(root, w.Resource)
	if err != nil {
		return nil, err
	}
	set, nv := targetRole(e)
	switch {
	case w.Do == "start" && nv == nil:
		return nil, nil
	case w.Do == "start":
		return []cib.Op{{Verb: cib.VerbDelete, Scope: "resources", XML: cib.New("nvpair", "id", nv.ID())}}, nil
	}
	id := cmp.Or(set.ID(), w.Resource+"-meta_attributes")
	return []cib.Op{{Verb: cib.VerbModify, Scope: "resources", AllowCreate: true, XML: cib.New(e.Name, "id", w.Resource).WithChild(
		cib.New("meta_attributes", "id", id).WithChild(cib.New("nvpair", "id", cmp.Or(nv.ID(), id+"-target-role"), "name", "target-role", "value", "Stopped")))}}, nil
}

// targetRole returns where a resource has its own target-role; without one, the first
// set that could take it, or nil.
func targetRole(e *cib.Element) (set, nv *cib.Element) {
	for _, s := range e.All("meta_attributes") {
		for _, x := range s.All("nvpair") {
			if x.Get("name") == "target-role" {
				return s, x
			}
		}
		if set == nil && s.First("rule") == nil && s.ID() != "" {
			set = s
		}
	}
	return set, nil
}

func (w Wish) move(c *Change, now time.Time) ([]cib.Op, error) {
	e, err := find(c.Live, w.Resource)
	if err != nil {
		return nil, err
	}
	role := "Started"
	if promotable(e) {
		role = "Promoted"
	}
	if _, ok := attr.StandbyOp(c.Live, w.Node, ""); !ok {
		return nil, fmt.Errorf("%w: node %q", errUnknown, w.Node)
	}
	c.Title = fmt.Sprintf("Move %s to %s", w.Resource, w.Node)
	end := ""
	if w.Span != "" {
		span, err := cib.ParseSpan(w.Span)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errInvalid, err)
		}
		end = span.After(now).UTC().Format("2006-01-02 15:04:05Z")
		c.Title += " until " + end
	}
	return append(removed(resource.Temporary(c.Live, w.Resource, w.Node, true)), cib.Op{Verb: cib.VerbCreate, Scope: "constraints",
		XML: resource.Preference(w.Resource, role, w.Node, end)}), nil
}

// promotable tells whether the configuration says that of a clone.
func promotable(e *cib.Element) bool {
	for _, set := range e.All("meta_attributes") {
		for _, nv := range set.All("nvpair") {
			if yes, _ := cib.ParseBool(nv.Get("value")); yes && nv.Get("name") == "promotable" {
				return true
			}
		}
	}
	return e.Name == "master"
}

func removed(list []*cib.Element) (ops []cib.Op) {
	for _, e := range list {
		ops = append(ops, cib.Op{Verb: cib.VerbDelete, Scope: "constraints", XML: cib.New(e.Name, "id", e.ID())})
	}
	return ops
}
