package edit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// preferScore is finite, so that a move and stickiness can outweigh a preference.
const preferScore = "100"

// directorScore takes its place for the address of a virtual service. That has a stickiness which
// the user did not ask for, as have the addresses that move with it.
const directorScore = "10000"

func usualScore(resource *cib.Element) string {
	if Value(resource, "meta_attributes", "lvs.managed") != "" {
		return directorScore
	}
	return preferScore
}

// constrain adds the constraints of a definition.
func (c *Change) constrain(id string, d Definition) error {
	for _, rule := range []struct {
		word    string
		targets []string
		make    func(own *cib.Element, word, target string) (*cib.Element, error)
	}{
		{"prefers", d.Prefer, c.location}, {"avoids", d.Avoid, c.location},
		{"with", d.With, c.relation}, {"apart", d.Apart, c.relation}, {"after", d.After, c.relation},
	} {
		for _, target := range rule.targets {
			e, err := rule.make(c.unit(id), rule.word, target)
			if err != nil {
				return err
			}
			if old, err := c.findConstraint(e.ID()); err == nil {
				c.replace(old, e)
			} else if err := c.appendTo("constraints", e); err != nil {
				return err
			}
		}
	}
	return nil
}

// unit returns what a constraint on a resource must name: the clone around it, or itself.
func (c *Change) unit(id string) *cib.Element {
	chain := c.ancestors(id)
	if chain[0].Name != "group" {
		return chain[0]
	}
	return chain[len(chain)-1]
}

func (c *Change) location(own *cib.Element, word, target string) (*cib.Element, error) {
	name, score, _ := strings.Cut(target, "=")
	node, err := findNode(c.Want, name)
	if err != nil {
		return nil, err
	}
	if word == "avoids" {
		score = "-" + cmp.Or(strings.TrimPrefix(score, "-"), "INFINITY")
	}
	name = node.Get("uname")
	e := cib.New("rsc_location", "id", cib.AsID(own.ID()+"-"+word+"-"+name), "rsc", own.ID(), "node", name, "score", cmp.Or(score, usualScore(own)))
	if word == "prefers" && Promotable(own) {
		e = e.WithAttr("role", "Promoted")
	}
	return e, nil
}

// relation colocates or orders two resources. A promotable clone stands for its promoted instance.
func (c *Change) relation(own *cib.Element, word, target string) (*cib.Element, error) {
	action := ""
	if word == "after" {
		target, action, _ = strings.Cut(target, ":")
	}
	if _, err := Find(c.Want, target); err != nil {
		return nil, err
	}
	other := c.unit(target)
	if top := c.ancestors(target)[0]; top == c.ancestors(own.ID())[0] {
		return nil, fmt.Errorf("%w: both ends of the constraint are in %s, whose members already run together and in order", ErrInvalid, top.ID())
	}
	if t := trackersIn(other); word == "with" && len(t) == 1 && len(resourcesIn(other)) == 2 && other.Name == "clone" {
		return needs(own.ID(), attributeOf(t[0])), nil // Track runs also where its test fails
	}
	id := own.ID() + "-" + word + "-" + other.ID()
	if word == "after" {
		e := cib.New("rsc_order", "id", id, "first", other.ID(), "then", own.ID())
		if action != "" {
			return oneWay(e, action, Promotable(other))
		}
		if Promotable(other) {
			e = e.WithAttr("first-action", "promote").WithAttr("then-action", "start")
		}
		return e, nil
	}
	e := cib.New("rsc_colocation", "id", id, "rsc", own.ID(), "with-rsc", other.ID(), "score", "INFINITY")
	if word == "apart" {
		e = e.WithAttr("score", "-INFINITY")
	}
	if Promotable(other) {
		e = e.WithAttr("with-rsc-role", "Promoted")
	}
	if Promotable(own) {
		e = e.WithAttr("rsc-role", "Promoted")
	}
	return e, nil
}

// oneWay makes an ordering wait for one action, without the reverse for the opposite action.
func oneWay(order *cib.Element, action string, promotable bool) (*cib.Element, error) {
	then := map[string]string{"start": "start", "promote": "start", "stop": "stop", "demote": "stop"}[action]
	switch {
	case then == "":
		return nil, fmt.Errorf("%w: %.40q is no action; write start, promote, demote or stop after the colon", ErrInvalid, action)
	case then != action && !promotable:
		return nil, fmt.Errorf("%w: %s is not promotable, so nothing can follow its %s", ErrInvalid, order.Get("first"), action)
	}
	if then == "stop" {
		// A mandatory ordering could block the stop for ever once the other has stopped, as it may without a demotion.
		order = order.WithAttr("kind", "Optional")
	}
	return order.WithAttr("id", order.ID()+"-"+action).WithAttr("first-action", action).WithAttr("then-action", then).WithAttr("symmetrical", "false"), nil
}

func constraints(root *cib.Element) []*cib.Element {
	section := root.Path("configuration", "constraints")
	if section == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(section.Children), func(e *cib.Element) bool { return !e.IsElement() })
}

func (c *Change) findConstraint(id string) (*cib.Element, error) {
	return pick(constraints(c.Want), "constraint", "id", id)
}

func (c *Change) changeConstraint(r Request) error {
	e, err := c.findConstraint(r.Name)
	if err != nil {
		return err
	}
	if c.Guarded = true; r.Do == Unconstrain {
		c.Title = "Remove the constraint " + r.Name
		c.replace(e, nil)
		return nil
	}
	c.Title = fmt.Sprintf("Set the score of %s to %s", r.Name, r.Value)
	c.replace(e, e.WithAttr("score", r.Value))
	return nil
}
