package plan

import "github.com/quorate/quorate/cib"

// The meta attributes of a Track that was made for a check.
const (
	// CheckMeta keeps the user's text.
	CheckMeta = "check.text"
	// FollowMeta is "true" if the check is expected to pass on one node only.
	FollowMeta = "check.follow"
)

// Follow says that a resource runs where a check passes, which is expected on one node only.
type Follow struct {
	Resource, Constraint string
	// Check is the id of the Track and the name of its attribute; Text is what the user wrote.
	Check, Text string
}

// Follows returns what "quorate resource add --follow" has stored.
func Follows(root *cib.Element) (out []Follow) {
	texts := map[string]string{}
	for _, clone := range root.Path("configuration", "resources").All("clone") {
		if p := clone.First("primitive"); p.Get("type") == "Track" && valueOf(pairNamed(p, "meta_attributes", FollowMeta)) == "true" {
			texts[p.ID()] = valueOf(pairNamed(p, "meta_attributes", CheckMeta))
		}
	}
	for _, l := range root.Path("configuration", "constraints").All("rsc_location") {
		if name := Needed(l); texts[name] != "" {
			out = append(out, Follow{l.Get("rsc"), l.ID(), name, texts[name]})
		}
	}
	return out
}

// Needed returns the attribute of a constraint that bans a resource wherever that is not "ok", or "".
func Needed(constraint *cib.Element) string {
	rule := constraint.First("rule")
	if test := rule.First("expression"); len(constraint.All("rule")) == 1 && rule.Get("score") == "-INFINITY" &&
		len(rule.All("expression")) == 1 && test.Get("operation") == "ne" && test.Get("value") == "ok" {
		return test.Get("attribute")
	}
	return ""
}
