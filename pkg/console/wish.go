package console

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/agentmeta"
	"github.com/quorate/quorate/pkg/internal/edit"
)

// Wish is a change that a user asks for.
//
// Deprecated: It covers only some of the console's changes, and the console no longer makes them with it.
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
	errUnknown = edit.ErrUnknown
	errInvalid = edit.ErrInvalid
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
	r := edit.Request{Do: edit.Action(w.Do), Node: w.Node, Resource: w.Resource, Name: w.Name, Value: w.Value, Span: w.Span}
	c, err := change(context.Background(), r, root, new(agentmeta.Catalog), now)
	return &Change{Title: c.Title, Live: c.Live, Want: c.Want, Requests: c.Requests}, err
}

func change(ctx context.Context, r edit.Request, root *cib.Element, catalog *agentmeta.Catalog, now time.Time) (*edit.Change, error) {
	c, err := r.Change(ctx, root, catalog, now)
	if err == nil && r.Do == edit.Option {
		err = Wish{Name: r.Name, Value: r.Value}.checkOption(root)
	}
	return c, err
}

// request reads what a form asks for. Settings are named param.NAME, meta.NAME and op.NAME.
func request(form url.Values) edit.Request {
	text := func(name string) string { return strings.TrimSpace(form.Get(name)) }
	list := func(name string) []string { return strings.Fields(strings.ReplaceAll(form.Get(name), ",", " ")) }
	pairs := func(prefix string) (out []edit.Pair) {
		for _, key := range slices.Sorted(maps.Keys(form)) {
			if name, ok := strings.CutPrefix(key, prefix); ok {
				out = append(out, edit.Pair{Name: name, Value: form.Get(key)})
			}
		}
		return out
	}
	return edit.Request{Do: edit.Action(text("do")), Node: text("node"), Resource: text("resource"), Name: text("name"), Value: text("value"), Span: text("span"),
		Definition: edit.Definition{Agent: text("agent"), Group: text("group"), Clone: text("copies") == "clone", Promotable: text("copies") == "promotable",
			Params: pairs("param."), Meta: pairs("meta."), Ops: pairs("op."), Targets: list("targets"),
			Prefer: list("prefer"), Avoid: list("avoid"), With: list("with"), Apart: list("apart"), After: list("after")}}
}
