package controller

import (
	"maps"
	"sort"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// nodeStatus is what the DC knows of one node; it becomes a node_state element.
type nodeStatus struct {
	uname, id string
	member    bool      // in the view
	online    bool      // its controller answered the join
	leaving   bool      // left or is leaving on request
	added     time.Time // when the DC asked to write it into the configuration
	attrs     map[string]string
	hist      *history
	ownStops  uint64 // of the member's own stops, so many are in hist
	locks     map[string]*cib.Element
	cached    *cib.Element
	told      []*cib.Element // its resources as the members have them
	// unanswered are the pending records of carried commands, by resource.
	unanswered map[string][]*cib.Element
	owed       owedNotifications
	// last is the history that a lost node had, and unreleased what of it may still run.
	last       map[string]*cib.Element
	unreleased []*cib.Element
}

func newNodeStatus(uname, id string) *nodeStatus {
	return &nodeStatus{uname: uname, id: id, attrs: map[string]string{}, hist: newHistory(), unanswered: map[string][]*cib.Element{}, owed: owedNotifications{}}
}

func word(b bool, yes, no string) string {
	if b {
		return yes
	}
	return no
}

// element returns the node_state element; it is made anew only after dirty.
func (n *nodeStatus) element() *cib.Element {
	if n.cached != nil {
		return n.cached
	}
	e := cib.New("node_state", "id", n.id, "uname", n.uname,
		"in_ccm", word(n.member, "true", "false"),
		"crmd", word(n.online, "online", "offline"),
		"crm-debug-origin", "quorate",
		"join", word(n.online, "member", "down"),
		"expected", word(n.leaving, "down", "member"))
	hist := n.lockedHistory()
	if !n.online && len(n.unreleased) > 0 {
		e, hist = e.WithAttr(pengine.UnreleasedAttribute, "true"), &history{rsc: maps.Clone(hist.rsc)}
		for _, rsc := range n.unreleased {
			if hist.rsc[rsc.ID()] == nil {
				hist.set(rsc)
			}
		}
	}
	if !n.online && len(n.locks)+len(n.unreleased) > 0 {
		e.Children = append(e.Children, hist.element(n.id))
	}
	if n.online {
		set := cib.New("instance_attributes", "id", "status-"+n.id)
		names := make([]string, 0, len(n.attrs))
		for k := range n.attrs {
			names = append(names, k)
		}
		sort.Strings(names)
		for _, k := range names {
			set.Children = append(set.Children,
				cib.New("nvpair", "id", "status-"+n.id+"-"+idPart(k), "name", k, "value", n.attrs[k]))
		}
		e.Children = append(e.Children,
			cib.New("transient_attributes", "id", n.id).WithChild(set),
			hist.element(n.id))
	}
	n.cached = e
	return e
}

func (n *nodeStatus) dirty() { n.cached = nil }

// setResource takes over what a message says of one resource, in place of all
// that was known of it.
func (n *nodeStatus) setResource(m *Machine, msg *message) {
	n.hist.forget(msg.Resource)
	for _, e := range m.parseResources(n.uname, len(n.hist.rsc), msg.Resources) {
		n.hist.merge(e)
	}
	m.keepCarried(n, msg.Resource)
	m.touched(n)
}

// idPart makes a string fit for a part of an XML id.
func idPart(s string) string {
	b := []byte(s)
	for i, c := range b {
		ok := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.'
		if !ok {
			b[i] = '.'
		}
	}
	return string(b)
}

// Compose puts a configuration and node_state elements together to a document,
// with the attributes that say where it comes from. Tickets are in the configuration
// already.
func Compose(config *cib.Element, nodes []*cib.Element, quorum bool, dcID string) *cib.Element {
	st := cib.New("status").WithChildren(nodes...)
	if t := config.Path("status", "tickets"); t != nil {
		st = st.WithChild(t)
	}
	var children []*cib.Element
	for _, c := range config.Children {
		if c.Name != "status" {
			children = append(children, c)
		}
	}
	root := config.WithChildren(append(children, st)...).
		WithAttr("crm_feature_set", featureSet).
		WithAttr("have-quorum", word(quorum, "1", "0"))
	if dcID == "" {
		return root.WithoutAttr("dc-uuid")
	}
	return root.WithAttr("dc-uuid", dcID)
}
