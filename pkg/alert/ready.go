package alert

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"
)

//go:embed templates
var bodies embed.FS

// receiver is what a kind of service needs, apart from the body.
type receiver struct {
	headers map[string]string
	// path completes a URL that has none.
	path string
	// forgets: it keeps a fault only for a time, and not across its restart, so it gets reminders.
	forgets bool
}

var receivers = map[string]receiver{
	"alertmanager": {path: "/api/v2/alerts", forgets: true},
	"slack":        {},
	"teams":        {},
	"ntfy": {headers: map[string]string{
		contentType: "text/plain; charset=utf-8",
		"Title":     "{{.Subject}}",
		"Priority":  `{{if eq .State "down"}}urgent{{else if eq .State "degraded"}}high{{else}}default{{end}}`,
	}},
}

// Templates returns the names of the ready templates.
func Templates() []string { return slices.Sorted(maps.Keys(receivers)) }

// TemplateBody returns the body of a ready template.
func TemplateBody(name string) (string, error) {
	text, err := bodies.ReadFile("templates/" + name + ".tmpl")
	if err != nil {
		return "", fmt.Errorf("there is no template %q: choose one of %s, or give a body of your own", name, strings.Join(Templates(), ", "))
	}
	return string(text), nil
}

// Reminded reports whether the target is told again of faults that last.
func (t Target) Reminded() bool { return receivers[t.Template].forgets }
