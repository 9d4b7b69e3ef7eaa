package pengine

import "cmp"

// CheckErrorPrefix and the name of a check's attribute name the attribute in which Track keeps its error.
const CheckErrorPrefix = "#error-"

// Check is the result, on one node, of a Track resource whose attribute is named like itself.
// Commands make those, so their names mean nothing to users.
type Check struct {
	// Kind is the parameter "check" of the Track.
	Kind string
	// Name is the check much as the user wrote it, without what may hold a password.
	Name string
	// Value is that of the attribute, and Error why it has failed, if that is known.
	Value, Error string
}

// Check returns the check that sets an attribute of the node, if there is one.
func (n Node) Check(attribute string) (c Check, ok bool) {
	r := cmp.Or(n.s.rscByID[attribute], n.s.rscByID[attribute+":0"])
	if r == nil || r.typ != "Track" {
		return c, false
	}
	params := n.s.parameters(r, n.n)
	c = Check{Kind: params["check"], Name: params["check"], Value: n.n.attrs[attribute]}
	if c.Kind == "process" {
		c.Name += ":" + params["request"]
	} else if params["port"] != "" {
		c.Name += " port=" + params["port"]
	}
	if c.Value == "failed" {
		c.Error = n.n.attrs[CheckErrorPrefix+attribute]
	}
	return c, c.Kind != "" && params["name"] == attribute
}

// Sentence tells the result. where follows the verb, and is empty or like " on n1".
func (c Check) Sentence(where string) string {
	switch subject := "the check " + c.Name; {
	case c.Kind == "steady" && c.Value == "ok":
		return "the delay of a failback has ended" + where
	case c.Kind == "steady":
		return "the delay of a failback has not ended" + where
	case c.Value == "ok":
		return subject + " passes" + where
	case c.Value == "":
		return subject + " has no result" + where
	case c.Error == "":
		return subject + " fails" + where
	default:
		return subject + " fails" + where + ": " + c.Error
	}
}

// checkBehind returns the result of the one check that the rule of a location reads, or "".
func (s *scheduler) checkBehind(ruleID string, n *node) string {
	for _, l := range s.locations {
		if l.id == ruleID && l.reads != "" {
			if c, ok := (Node{s, n}).Check(l.reads); ok {
				return c.Sentence("")
			}
		}
	}
	return ""
}
