package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/health"
)

// About is everything about one resource.
type About struct {
	*pengine.Why
	ID, Agent string
	// Parameters are those of the agent; secrets are masked.
	Parameters []pengine.Param
	// Nodes are where it, or what is promoted of it, could be moved. Stopped tells that the configuration stops it,
	// Moved that it was moved or banned by hand.
	Nodes          []string
	Stopped, Moved bool
	// Whole is the clone or bundle around it, which is what can be started, stopped and
	// moved; "" if it can itself.
	Whole string
}

// Tell explains a resource of the configuration.
func Tell(root *cib.Element, id string, now time.Time) (*About, error) {
	e, err := edit.Find(root, id)
	if err != nil {
		return nil, err
	}
	res, err := pengine.Schedule(root, now, pengine.Options{Explain: true, LocalOnly: true})
	if err != nil {
		return nil, err
	}
	a := &About{ID: id, Why: res.Why(id), Moved: len(plan.Temporary(root, id, "", true)) > 0}
	if a.Why == nil {
		a.Why = &pengine.Why{Resource: id, Sentence: cmp.Or(res.Refused[id], "the policy engine tells nothing of "+id)}
	}
	a.Stopped = edit.Disabled(e)
	r := res.Find(id)
	if !r.OK() { // an anonymous clone has copies of it only
		r = res.Find(id + ":0")
	}
	if !r.OK() {
		return a, nil
	}
	for _, n := range res.Nodes() {
		if n.Online() && !n.Standby() && n.Kind() != "ping" && n.Kind() != "remote" && movable(r, e, n) {
			a.Nodes = append(a.Nodes, n.Name())
		}
	}
	if top := r.Outermost(); top.Kind() != pengine.Group && top.XMLID() != id {
		a.Whole = top.XMLID()
	}
	if r.Kind() == pengine.Primitive {
		a.Agent = r.Agent()
		params := r.Params(r.Current())
		for _, name := range slices.Sorted(maps.Keys(params)) {
			a.Parameters = append(a.Parameters, pengine.Param{Name: name, Value: edit.Masker().Value(name, params[name])})
		}
	}
	return a, nil
}

// movable tells whether a resource can be moved to a node: of a clone, only what is
// promoted can.
func movable(r pengine.Resource, e *cib.Element, n pengine.Node) bool {
	if r.Kind() != pengine.Clone {
		return !slices.Contains(r.Running(), n)
	}
	return edit.Promotable(e) && !slices.ContainsFunc(r.Children(), func(m pengine.Resource) bool { return m.Promoted() && slices.Contains(m.Running(), n) })
}

// question is a question on the configuration and its status, on an object in it if id
// is not "". The answer is a template and what it shows.
type question func(root *cib.Element, id string, now time.Time) (tmpl string, data any, err error)

func resourceAnswer(root *cib.Element, id string, now time.Time) (string, any, error) {
	a, err := Tell(root, id, now)
	return "about", a, err
}

// node answers with what quorate why NODE says.
func (s *server) node(w http.ResponseWriter, r *http.Request, v visitor) error {
	var in health.Input
	if err := s.with(r, v, func(ctx context.Context, c *client.Client) (err error) {
		in.Members = health.FetchMembers(ctx, c)
		in.Local, err = c.Status(ctx)
		return err
	}); err != nil {
		return err
	}
	return s.look(func(root *cib.Element, id string, now time.Time) (string, any, error) {
		in.Root, in.Now = root, now
		return nodeAnswer(in, id)
	})(w, r, v)
}

func nodeAnswer(in health.Input, id string) (string, any, error) {
	res, err := pengine.Schedule(in.Root, in.Now, pengine.Options{LocalOnly: true})
	if err != nil {
		return "", nil, err
	}
	n := res.FindNode(id)
	if !n.OK() {
		return "", nil, fmt.Errorf("%w: node %q", errUnknown, id)
	}
	var attrs []pengine.Param
	for _, name := range slices.Sorted(maps.Keys(n.Attrs())) {
		if !strings.HasPrefix(name, "#") { // those are the engine's own
			attrs = append(attrs, pengine.Param{Name: name, Value: edit.Masker().Value(name, n.Attrs()[name])})
		}
	}
	fate := health.FateOf(in.Root, res, n)
	err = fate.AddLoss(in)
	return "node", map[string]any{"Name": n.Name(), "Text": fate.String(), "Attributes": attrs}, err
}

func optionsAnswer(root *cib.Element, _ string, _ time.Time) (string, any, error) {
	if root.Path("configuration", "crm_config") == nil {
		return "", nil, fmt.Errorf("%w: the cluster options are not for this account to read", cib.ErrDenied)
	}
	return "options", Options(root), nil
}
