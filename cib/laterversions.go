package cib

import "strconv"

// olderNames maps the names that Pacemaker 3.0.2 gave cluster options to
// their older names, which this program uses throughout.
var olderNames = map[string]string{
	"fencing-enabled":          "stonith-enabled",
	"fencing-action":           "stonith-action",
	"fencing-timeout":          "stonith-timeout",
	"fencing-max-attempts":     "stonith-max-attempts",
	"fencing-watchdog-timeout": "stonith-watchdog-timeout",
	"fencing-reaction":         "fence-reaction",
	"stop-removed-resources":   "stop-orphan-resources",
	"cancel-removed-actions":   "stop-orphan-actions",
}

// OptionName returns the canonical name of a cluster option: the older one where
// it has two, as stonith-enabled for fencing-enabled.
func OptionName(name string) string {
	if old, ok := olderNames[name]; ok {
		return old
	}
	return name
}

// ResolveOptions rewrites the cluster options read from a document to canonical
// names and values, and adds the defaults that depend on the document's schema.
// Where an option is set under both its names, the newer name wins.
func ResolveOptions(root *Element, options map[string]string) {
	if beforeThree(root) {
		for old, name := range renamedOptions {
			if v := options[old]; v != "" && options[name] == "" {
				options[name] = v
			}
		}
	}
	for name, old := range olderNames {
		if v, ok := options[name]; ok {
			options[old] = v
			delete(options, name)
		}
	}
	if options["no-quorum-policy"] == "fence" {
		options["no-quorum-policy"] = "suicide"
	}
	if _, ok := options["concurrent-fencing"]; !ok && IsPacemaker3(root) {
		options["concurrent-fencing"] = "true"
	}
}

// IsPacemaker3 reports whether the defaults of Pacemaker 3.0 apply to a document,
// which is so for schema 4.0 only.
func IsPacemaker3(root *Element) bool { return root.Get("validate-with") == "pacemaker-4.0" }

// UtilizationPrefix turns the name of a transient capacity into that of a node
// attribute, which is how a running cluster keeps it.
const UtilizationPrefix = "#utilization-"

// Presence is what the attribute in_ccm or crmd of a node_state says.
type Presence struct {
	Up bool
	// Since is the Unix time at which the node came up, or 0 if it is not recorded.
	Since int64
	// Unknown marks a value that cannot be read. Up is true then, because taking
	// a running node for down would start its resources a second time.
	Unknown bool
}

// PresenceOf reads in_ccm or crmd of a node_state: a word up to Pacemaker 2.1.6,
// a Unix time or 0 since 2.1.7. An absent attribute means down.
func PresenceOf(state *Element, attribute string) Presence {
	v := state.Get(attribute)
	if v == "" || attribute == "crmd" && (v == "online" || v == "offline") {
		return Presence{Up: v == "online"}
	}
	if up, err := ParseBool(v); err == nil && attribute == "in_ccm" {
		return Presence{Up: up}
	}
	if t, err := strconv.ParseInt(v, 10, 64); err == nil && t >= 0 {
		return Presence{Up: t > 0, Since: t}
	}
	return Presence{Up: true, Unknown: true}
}

// UnknownStates returns those of the attributes in_ccm, crmd, join and expected of a
// node_state whose values cannot be read.
func UnknownStates(state *Element) (names []string) {
	for _, name := range []string{"in_ccm", "crmd"} {
		if PresenceOf(state, name).Unknown {
			names = append(names, name)
		}
	}
	for _, name := range []string{"join", "expected"} {
		switch state.Get(name) {
		case "", "down", "pending", "member", "banned":
		default:
			names = append(names, name)
		}
	}
	return names
}
