package edit

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
)

// A check is stored as a clone of the agent Track, which the resources with the same check
// share, and a location rule for each of them. checkMeta marks such a Track and keeps the
// user's text.
const checkMeta = "check.text"

func trackersIn(e *cib.Element) []*cib.Element {
	return slices.DeleteFunc(resourcesIn(e), func(x *cib.Element) bool { return x.Get("type") != "Track" || attributeOf(x) == "" })
}

func trackers(root *cib.Element) []*cib.Element {
	return trackersIn(root.Path("configuration", "resources"))
}

func attributeOf(tracker *cib.Element) string { return Value(tracker, "instance_attributes", "name") }

func checkText(tracker *cib.Element) string { return Value(tracker, "meta_attributes", checkMeta) }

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

// needed returns the attribute of a constraint that has the form of [needs], or "".
func needed(constraint *cib.Element) string {
	rule := constraint.First("rule")
	if test := rule.First("expression"); len(constraint.All("rule")) == 1 && rule.Get("score") == "-INFINITY" &&
		len(rule.All("expression")) == 1 && test.Get("operation") == "ne" && test.Get("value") == "ok" {
		return test.Get("attribute")
	}
	return ""
}

// Checks returns the checks that constraints name a resource, or the clone around it, for: the
// id of each Track, and the text that the user gave or else its attribute.
func Checks(root *cib.Element, id string) (out []Pair) {
	unit := (&Change{Want: root}).unit(id).ID()
	for _, t := range trackers(root) {
		if slices.ContainsFunc(constraints(root), func(x *cib.Element) bool { return x.Get("rsc") == unit && needed(x) == attributeOf(t) }) {
			out = append(out, Pair{t.ID(), cmp.Or(checkText(t), attributeOf(t))})
		}
	}
	return out
}

// setChecks replaces the checks of a resource. Those that stay keep their elements.
func (c *Change) setChecks(id string, texts []string) error {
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
		check, err := lvs.ParseLocalCheck(text)
		if err != nil {
			return fmt.Errorf("%w: check %q: %w", ErrInvalid, Masker().Text(text), err)
		}
		attribute, err := c.trackerFor(check, text)
		if err != nil {
			return err
		}
		wanted[attribute] = true
		if !slices.ContainsFunc(constraints(c.Want), func(x *cib.Element) bool { return x.Get("rsc") == unit && needed(x) == attribute }) {
			if err := c.appendTo("constraints", needs(unit, attribute)); err != nil {
				return err
			}
		}
	}
	for _, t := range trackers(c.Want) {
		for _, x := range constraints(c.Want) {
			if name := attributeOf(t); checkText(t) != "" && !wanted[name] && x.Get("rsc") == unit && needed(x) == name {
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
	case c.Kind == lvs.ProcessCheck:
		detail = c.Request
	}
	if c.Addr.IsValid() {
		address = c.Addr.Addr().String()
	}
	params = []Pair{{"check", kind}, {"request", c.Request + c.Command}, {"expect", c.Receive}, {"address", address}, {"port", port},
		{"host", c.Host}, {"status", c.Status}, {"digest", c.Digest}, {"method", c.Method}, {"login", c.Login}, {"database", c.Database},
		{"tries", number(c.Tries)}, {"script_timeout", milliseconds(c.Timeout)}, {"fall", number(c.Failures)}}
	words := strings.FieldsFunc(detail, func(r rune) bool { return !(r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z') })
	return slices.DeleteFunc(params, func(p Pair) bool { return p.Value == "" }), strings.Join(append([]string{"check", kind}, words...), "-")
}

// trackerFor returns the attribute of the Track that makes a check, and adds one if there is none.
func (c *Change) trackerFor(check lvs.LocalCheck, text string) (string, error) {
	params, name := checkParameters(check)
	for _, t := range trackers(c.Want) {
		if other, err := lvs.ParseLocalCheck(checkText(t)); err == nil && other == check {
			return attributeOf(t), nil
		}
	}
	id := c.freeID(name)
	return id, c.addTracker(id, check.Interval, check.Timeout, params, Pair{checkMeta, text})
}

// addTracker adds a clone of Track whose attribute is named like its primitive.
func (c *Change) addTracker(id string, interval, timeout time.Duration, params []Pair, mark Pair) error {
	ops := cib.New("operations")
	for _, op := range []Pair{{"monitor", milliseconds(interval)}, {"start", "0s"}} {
		ops = ops.WithChild(cib.New("op", "id", c.freeID(id+"-"+op.Name), "name", op.Name, "interval", op.Value, "timeout", milliseconds(timeout+20*time.Second)))
	}
	e := cib.New("primitive", "id", id, "class", "ocf", "provider", "quorate", "type", "Track").WithChild(ops)
	e = c.withPairs(e, "instance_attributes", slices.Concat([]Pair{{"name", id}}, params)...)
	clone := cib.New("clone", "id", c.freeID(id+"-clone")).WithChild(c.withPairs(e, "meta_attributes", mark))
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

// isRead reports whether a rule of the configuration tests an attribute.
func isRead(root *cib.Element, attribute string) bool {
	return !root.First("configuration").Walk(func(e *cib.Element) bool { return e.Name != "expression" || e.Get("attribute") != attribute })
}

// dropUnusedChecks removes the checks whose last user the change has taken away.
func (c *Change) dropUnusedChecks() {
	for _, t := range trackers(c.Want) {
		if name := attributeOf(t); checkText(t) != "" && isRead(c.Live, name) && !isRead(c.Want, name) {
			c.delete(t)
		}
	}
}

// dropNeeds removes the rules by which others need the Track resources in e, and returns those others.
func (c *Change) dropNeeds(e *cib.Element) (users []string) {
	for _, t := range trackersIn(e) {
		for _, x := range constraints(c.Want) {
			if needed(x) == attributeOf(t) {
				users = append(users, x.Get("rsc"))
				c.replace(x, nil)
			}
		}
	}
	return users
}
