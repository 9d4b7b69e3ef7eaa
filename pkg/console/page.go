package console

import (
	"bytes"
	"cmp"
	"embed"
	"html/template"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

// assets are the page, what it is made of, and the templates of its blocks.
//
//go:embed assets
var assets embed.FS

// lists are the ids of the elements of index.html that hold blocks.
var lists = []string{"cluster", "nodes", "resources", "services", "databases"}

// page is what is shown to one account: blocks of HTML in lists. It is never
// changed once it is published.
type page struct {
	// number grows with each change; next is closed when there is a newer page.
	number int64
	next   chan struct{}
	blocks map[string]block
	// order has the ids of the blocks of each list, ordered when it changed last.
	order   map[string][]string
	ordered int64
	// at is when the cluster was last known to be as shown; trouble is why there is nothing newer, or "".
	at      time.Time
	trouble string
	// connections is shared with the pages before and after this one.
	connections *connectionHistory
}

// block is a part of the page, and the number of the page that it changed with.
type block struct {
	html    string
	changed int64
}

// headline is what the top of the page shows.
type headline struct {
	*Picture
	Health *health.Report
}

func tone(l finding.Level) Tone {
	return map[finding.Level]Tone{finding.Healthy: Good, finding.Warning: Idle, health.Unsure: Idle, finding.Degraded: Busy, finding.Down: Bad}[l]
}

// news is what a browser gets: all blocks that are new to it, and the order if that is.
type news struct {
	Blocks map[string]string   `json:"blocks"`
	Order  map[string][]string `json:"order,omitempty"`
}

// since returns what has changed after a page of that number.
func (p *page) since(number int64) news {
	n := news{Blocks: map[string]string{}}
	for id, b := range p.blocks {
		if b.changed > number {
			n.Blocks[id] = b.html
		}
	}
	if p.ordered > number {
		n.Order = p.order
	}
	return n
}

// draw returns the page after this one, which shows the picture; it is this one where
// nothing is different.
func (p *page) draw(t *template.Template, pic *Picture) (*page, error) {
	out := &page{number: p.number + 1, blocks: map[string]block{}, order: map[string][]string{}, ordered: p.ordered, at: p.at, trouble: p.trouble}
	var buf bytes.Buffer
	changed := false
	add := func(list, tmpl, id string, v any) error {
		buf.Reset()
		if err := t.ExecuteTemplate(&buf, tmpl, v); err != nil {
			return err
		}
		b := p.blocks[id]
		if html := buf.String(); html != b.html {
			b, changed = block{html, out.number}, true
		}
		out.blocks[id], out.order[list] = b, append(out.order[list], id)
		return nil
	}
	if err := add("cluster", "cluster", "cluster", headline{pic, pic.health}); err != nil {
		return nil, err
	}
	for _, n := range pic.Nodes {
		if err := add("nodes", "nodes", "node "+n.Name, n); err != nil {
			return nil, err
		}
	}
	for _, r := range pic.Resources {
		if err := add("resources", "resources", "resource "+r.ID, r); err != nil {
			return nil, err
		}
	}
	out.connections = cmp.Or(p.connections, new(connectionHistory))
	services := frontServices(pic.root, pic.health.Directors, out.connections)
	if err := add("services", "service-title", "services", services); err != nil {
		return nil, err
	}
	for _, s := range services {
		if err := add("services", "service-block", "service "+s.ID, s); err != nil {
			return nil, err
		}
	}
	for i, d := range pic.health.Databases {
		if err := add("databases", "database", "database "+d.Name, database{d, i == 0}); err != nil {
			return nil, err
		}
	}
	for _, list := range lists {
		if out.order[list] == nil {
			out.order[list] = []string{}
		}
		if !slices.Equal(out.order[list], p.order[list]) || p.order[list] == nil {
			out.ordered, changed = out.number, true
		}
	}
	if !changed {
		return p, nil
	}
	return out, nil
}

// clear returns the page after this one, which takes away what a browser shows; it is
// this one if that does so.
func (p *page) clear() *page {
	if p.blocks != nil && len(p.blocks) == 0 {
		return p
	}
	n := p.number + 1
	out := &page{number: n, blocks: map[string]block{}, order: map[string][]string{}, ordered: n}
	for _, list := range lists {
		out.order[list] = []string{}
	}
	return out
}

// when writes a time in the zone of this node, which the sentences of findings and events use too.
func when(t time.Time) string { return t.Local().Format("Jan 2 15:04:05 MST") }

// templates reads the templates; it costs a few milliseconds, which only the console
// pays.
func templates() (*template.Template, error) {
	return template.New("").Funcs(template.FuncMap{
		"stamp": func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
		"when":  when,
		"tone":  tone,
		"value": health.ScoreValue,
		"label": health.ScoreLabel,
	}).ParseFS(assets, "assets/*.tmpl")
}
