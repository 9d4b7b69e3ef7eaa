package console

import (
	"context"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit"
)

// field is one input of a form. The browser sends only those that the user has changed.
type field struct {
	Name, Label, Help, Value, Default string
	Options                           []string
	Required                          bool
	// Secret values are never sent to the browser.
	Secret bool
}

// choices are the names that a form offers.
type choices struct{ Nodes, Resources, Groups []string }

func choicesOf(root *cib.Element) (c choices) {
	for _, n := range root.Path("configuration", "nodes").All("node") {
		c.Nodes = append(c.Nodes, n.Get("uname"))
	}
	slices.Sort(c.Nodes)
	for _, e := range edit.Resources(root) {
		if c.Resources = append(c.Resources, e.ID()); e.Name == "group" {
			c.Groups = append(c.Groups, e.ID())
		}
	}
	return c
}

// resourceForm creates a resource or fence device, or edits the one with ID.
type resourceForm struct {
	choices
	ID, Agent, About string
	Fence            bool
	// Main are the parameters that are required or set; More are the others.
	Main, More, Behaviour []field
}

// agentChoice has the agents to choose from: fence agents, or all others.
type agentChoice struct {
	Fence  bool
	Agents []agentmeta.Name
}

func agentsView(ctx context.Context, q *question) (a agentChoice, _ error) {
	classes := []string{"ocf", "systemd", "lsb"}
	if a.Fence = q.text("id") == "stonith"; a.Fence {
		classes = []string{"stonith"}
	}
	for _, class := range classes {
		names, err := daemonAgents{q.daemon}.list(ctx, class)
		if err != nil {
			return a, err
		}
		a.Agents = append(a.Agents, names...)
	}
	return a, nil
}

// formView is the form for a resource (id), or for a new one (agent).
func formView(ctx context.Context, q *question) (*resourceForm, error) {
	root, err := q.document(ctx)
	if err != nil {
		return nil, err
	}
	return newForm(ctx, q.catalog(), root, q.text("id"), q.text("agent"))
}

func newForm(ctx context.Context, catalog *agentmeta.Catalog, root *cib.Element, id, agentName string) (f *resourceForm, err error) {
	f = &resourceForm{choices: choicesOf(root), ID: id}
	var e *cib.Element
	if id != "" {
		if e, err = edit.Find(root, id); err != nil {
			return nil, err
		}
		agentName = agentmeta.NameOf(e).String()
	}
	if e == nil || e.Name == "primitive" {
		name, agent, err := edit.LoadAgent(ctx, catalog, agentName)
		switch {
		case err == nil:
			f.Agent, f.About, f.Fence = name.String(), agent.Short, name.Class == "stonith"
			f.parameters(e, agent.Params)
		case e == nil:
			return nil, err
		default:
			f.About = "Its agent gives no description on this node, so only what is set is shown."
			f.parameters(e, nil)
		}
		f.settings("op.", edit.Operations(e), []edit.Pair{{Name: "monitor.interval", Value: "How often it is checked"}, {Name: "monitor.timeout"}, {Name: "start.timeout"}, {Name: "stop.timeout"}})
	}
	f.settings("meta.", edit.Pairs(e, "meta_attributes"), []edit.Pair{
		{Name: "resource-stickiness", Value: "How strongly it stays where it runs"},
		{Name: "migration-threshold", Value: "After how many failures it leaves a node"},
		{Name: "failure-timeout", Value: "When failures are forgotten, such as 10min"}})
	return f, nil
}

// settings adds a field for each name, with the help beside it.
func (f *resourceForm) settings(prefix string, current, helps []edit.Pair) {
	for _, h := range helps {
		x := field{Name: prefix + h.Name, Label: h.Name, Help: h.Value}
		if i := slices.IndexFunc(current, func(p edit.Pair) bool { return p.Name == h.Name }); i >= 0 {
			x.Value = current[i].Value
		}
		f.Behaviour = append(f.Behaviour, x)
	}
}

// usualForFencing are optional in the metadata of fence agents, but nearly always needed.
var usualForFencing = []string{"ip", "username", "password"}

func (f *resourceForm) parameters(e *cib.Element, described []cib.AgentParam) {
	params := slices.Clone(described)
	for _, p := range edit.Pairs(e, "instance_attributes") {
		if !slices.ContainsFunc(params, func(x cib.AgentParam) bool { return x.Name == p.Name }) {
			params = append(params, cib.AgentParam{Name: p.Name})
		}
	}
	for _, p := range params {
		value := edit.Value(e, "instance_attributes", p.Name)
		x := field{Name: "param." + p.Name, Label: p.Name, Help: p.Short, Value: value, Default: p.Default, Options: slices.Clone(p.Options),
			Required: p.Required && p.Default == "" && e == nil}
		if p.Type == "boolean" {
			x.Options = []string{"true", "false"}
		}
		if x.Options != nil && value != "" && !slices.Contains(x.Options, value) {
			x.Options = append(x.Options, value)
		}
		if p.Private || mask.Secret(p.Name) || edit.Masker().Text(value) != value {
			if x.Secret, x.Value, x.Options = true, "", nil; value != "" {
				x.Default = "set; type to replace"
			}
		}
		switch {
		case value == "" && (p.Deprecated || f.Fence && p.Name == "action"):
		case value != "" || p.Required || f.Fence && slices.Contains(usualForFencing, p.Name):
			f.Main = append(f.Main, x)
		default:
			f.More = append(f.More, x)
		}
	}
}

type constraintList struct {
	choices
	List []edit.Constraint
}

func constraintsView(ctx context.Context, q *question) (*constraintList, error) {
	root, err := q.document(ctx)
	if err != nil {
		return nil, err
	}
	return &constraintList{choicesOf(root), edit.Constraints(root)}, nil
}
