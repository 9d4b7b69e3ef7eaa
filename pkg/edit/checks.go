package edit

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/lvs"
)

// A check is stored as a clone of the agent Track, which the resources with the same check
// share, and a location rule for each of them. [plan.CheckMeta] marks such a Track.

func trackersIn(e *cib.Element) []*cib.Element {
	return slices.DeleteFunc(resourcesIn(e), func(x *cib.Element) bool { return x.Get("type") != "Track" || attributeOf(x) == "" })
}

func trackers(root *cib.Element) []*cib.Element {
	return trackersIn(root.Path("configuration", "resources"))
}

func attributeOf(tracker *cib.Element) string { return Value(tracker, "instance_attributes", "name") }

func checkText(tracker *cib.Element) string { return Value(tracker, "meta_attributes", plan.CheckMeta) }

func isFollowed(tracker *cib.Element) bool {
	return Value(tracker, "meta_attributes", plan.FollowMeta) == "true"
}

func parseCheck(text string, follow bool) (lvs.LocalCheck, error) {
	if follow {
		return lvs.ParseFollowCheck(text)
	}
	return lvs.ParseLocalCheck(text)
}

// checkOf returns the check that a Track was made for.
func checkOf(tracker *cib.Element) (lvs.LocalCheck, error) {
	return parseCheck(checkText(tracker), isFollowed(tracker))
}

// isGenerated reports whether a resource is the Track of a check or of a failback.
func isGenerated(root *cib.Element, id string) bool {
	e, err := Find(root, id)
	return err == nil && (checkText(e) != "" || Value(e, "meta_attributes", timerMeta) != "")
}

// needs bans a resource wherever an attribute is not ok, and so also where it has no value yet.
func needs(resource, attribute string) *cib.Element {
	id := cib.AsID(resource + "-needs-" + attribute)
	test := cib.New("expression", "id", id+"-test", "attribute", attribute, "operation", "ne", "value", "ok")
	return cib.New("rsc_location", "id", id, "rsc", resource).WithChild(cib.New("rule", "id", id+"-rule", "score", "-INFINITY").WithChild(test))
}

// Checks returns the checks that constraints name a resource, or the clone around it, for: the
// id of each Track, and the text that the user gave or else its attribute. With follow it returns
// the one that the resource follows, and otherwise the rest.
func Checks(root *cib.Element, id string, follow bool) (out []Pair) {
	unit := (&Change{Want: root}).unit(id).ID()
	for _, t := range trackers(root) {
		if isFollowed(t) == follow && slices.ContainsFunc(constraints(root), func(x *cib.Element) bool { return x.Get("rsc") == unit && plan.Needed(x) == attributeOf(t) }) {
			out = append(out, Pair{t.ID(), cmp.Or(checkText(t), attributeOf(t))})
		}
	}
	return out
}

// setFollow replaces the check that a resource follows; nil leaves it as it is.
func (c *Change) setFollow(id string, text *string) error {
	if text == nil {
		return nil
	}
	if top := c.ancestors(id)[0]; *text != "" && top.Name != "primitive" && top.Name != "group" {
		return fmt.Errorf("%w: %s is a %s, which runs on several nodes; --follow is for primitives and groups", ErrInvalid, top.ID(), top.Name)
	}
	return c.setChecks(id, []string{*text}, true)
}

// setChecks replaces the checks of a resource, or the one that it follows. Those that stay keep their elements.
func (c *Change) setChecks(id string, texts []string, follow bool) error {
	if texts == nil {
		return nil
	}
	if e, _ := Find(c.Want, id); len(trackersIn(e)) > 0 {
		return fmt.Errorf("%w: %s makes a check itself; give --check to the resource that needs one", ErrInvalid, id)
	}
	unit, wanted := c.unit(id).ID(), map[string]bool{}
	for _, text := range texts {
		if text == "" {
			continue
		}
		check, err := parseCheck(text, follow)
		if err != nil {
			return fmt.Errorf("%w: check %q: %w", ErrInvalid, Masker().Text(text), err)
		}
		attribute, err := c.trackerFor(check, text)
		if err != nil {
			return err
		}
		wanted[attribute] = true
		if !slices.ContainsFunc(constraints(c.Want), func(x *cib.Element) bool { return x.Get("rsc") == unit && plan.Needed(x) == attribute }) {
			if err := c.appendTo("constraints", needs(unit, attribute)); err != nil {
				return err
			}
		}
	}
	for _, t := range trackers(c.Want) {
		for _, x := range constraints(c.Want) {
			if name := attributeOf(t); checkText(t) != "" && isFollowed(t) == follow && !wanted[name] && x.Get("rsc") == unit && plan.Needed(x) == name {
				c.replace(x, nil)
			}
		}
	}
	return nil
}

func milliseconds(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

// checkParameters returns the parameters of Track for a check, and a name that tells what it
// tests. A command stays out of the name, because it may hold a password.
func checkParameters(c lvs.LocalCheck) (params []Pair, name string) {
	number := func(n int) string { return strings.TrimPrefix(strconv.Itoa(n), "0") }
	kind, address, port := string(c.Kind), "", number(int(c.Addr.Port()))
	detail := port
	switch {
	case c.Shell:
		kind = "shell"
	case kind == "connect":
		kind = "tcp"
	case c.Kind == lvs.ProcessCheck, c.Kind == lvs.UnitCheck:
		detail = c.Request
	}
	if c.Addr.IsValid() {
		address = c.Addr.Addr().String()
	}
	params = []Pair{{"check", kind}, {"request", c.Request + c.Command}, {"expect", c.Receive}, {"address", address}, {"port", port},
		{"host", c.Host}, {"status", c.Status}, {"digest", c.Digest}, {"method", c.Method}, {"login", c.Login}, {"database", c.Database},
		{"tries", number(c.Tries)}, {"script_timeout", milliseconds(c.Timeout)}, {"fall", number(c.Failures)}}
	words := strings.FieldsFunc(detail, func(r rune) bool { return !(r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z') })
	prefix := "check"
	if c.Follow {
		prefix = "follow"
	}
	return slices.DeleteFunc(params, func(p Pair) bool { return p.Value == "" }), strings.Join(append([]string{prefix, kind}, words...), "-")
}

// trackerFor returns the attribute of the Track that makes a check, and adds one if there is none.
func (c *Change) trackerFor(check lvs.LocalCheck, text string) (string, error) {
	_, name := checkParameters(check)
	for _, t := range trackers(c.Want) {
		if other, err := checkOf(t); err == nil && other == check {
			return attributeOf(t), nil
		}
	}
	id := c.freeID(name)
	return id, c.addCheck(id, check, text)
}

func (c *Change) addCheck(id string, check lvs.LocalCheck, text string) error {
	params, _ := checkParameters(check)
	marks := []Pair{{plan.CheckMeta, text}}
	if check.Follow {
		marks = append(marks, Pair{plan.FollowMeta, "true"})
	}
	return c.addTracker(id, check.Interval, check.Timeout, params, marks...)
}

// addTracker adds a clone of Track whose attribute is named like its primitive.
func (c *Change) addTracker(id string, interval, timeout time.Duration, params []Pair, marks ...Pair) error {
	ops := cib.New("operations")
	for _, op := range []Pair{{"monitor", milliseconds(interval)}, {"start", "0s"}} {
		ops = ops.WithChild(cib.New("op", "id", c.freeID(id+"-"+op.Name), "name", op.Name, "interval", op.Value, "timeout", milliseconds(timeout+20*time.Second)))
	}
	e := cib.New("primitive", "id", id, "class", "ocf", "provider", "quorate", "type", "Track").WithChild(ops)
	e = c.withPairs(e, "instance_attributes", slices.Concat([]Pair{{"name", id}}, params)...)
	clone := cib.New("clone", "id", c.freeID(id+"-clone")).WithChild(c.withPairs(e, "meta_attributes", marks...))
	clone = lvs.WithoutFencing(clone)
	if Disabled(c.Want.Path("configuration", "rsc_defaults")) {
		clone = c.withPairs(clone, "meta_attributes", Pair{"target-role", "Started"})
	}
	if err := c.appendTo("resources", clone); err != nil || !isFalse(Value(c.Want.Path("configuration", "crm_config"), "cluster_property_set", "symmetric-cluster")) {
		return err
	}
	id = c.freeID(id + "-everywhere")
	anywhere := cib.New("rule", "id", id+"-rule", "score", "0").WithChild(cib.New("expression", "id", id+"-test", "attribute", "#uname", "operation", "defined"))
	return c.appendTo("constraints", cib.New("rsc_location", "id", id, "rsc", clone.ID()).WithChild(anywhere))
}

// attributesRead returns the attributes that the rules of the configuration test.
func attributesRead(root *cib.Element) map[string]bool {
	read := map[string]bool{}
	root.First("configuration").Walk(func(e *cib.Element) bool {
		if e.Name == "expression" {
			read[e.Get("attribute")] = true
		}
		return true
	})
	return read
}

// dropUnusedChecks removes the checks whose last user the change has taken away.
func (c *Change) dropUnusedChecks() {
	before, after := attributesRead(c.Live), attributesRead(c.Want)
	for _, t := range trackers(c.Want) {
		if name := attributeOf(t); checkText(t) != "" && before[name] && !after[name] {
			c.delete(t)
		}
	}
}

// dropNeeds removes the rules by which others need the Track resources in e, and returns those others.
func (c *Change) dropNeeds(e *cib.Element) (users []string) {
	for _, t := range trackersIn(e) {
		for _, x := range constraints(c.Want) {
			if plan.Needed(x) == attributeOf(t) {
				users = append(users, x.Get("rsc"))
				c.replace(x, nil)
			}
		}
	}
	return users
}
