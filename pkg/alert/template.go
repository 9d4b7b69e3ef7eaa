package alert

import (
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"strings"
	"text/template"
	"text/template/parse"
	"time"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

const (
	// maxTemplate bounds a template, which is kept in the CIB.
	maxTemplate = 16 << 10
	// lifetime is how long a receiver should believe a fault without a reminder.
	lifetime = 10 * time.Minute
)

// view is what a template sees.
type view struct {
	Message
	Expires time.Time
}

// literal is JSON already, and is inserted as it is.
type literal string

var functions = template.FuncMap{
	"json": func(v any) (literal, error) {
		text, err := json.Marshal(v)
		return literal(text), err
	},
	"cut": func(n uint16, text string) string {
		return strings.ToValidUTF8(text[:min(int(n), len(text))], "")
	},
	"lines": func(text string) []string { return strings.Split(text, "\n") },
	"slack": strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace,
}

// format is how values go into a text.
type format int

const (
	asText format = iota
	asJSON
	asForm
)

func formatOf(header string) (format, error) {
	switch media, _, _ := mime.ParseMediaType(header); {
	case media == "application/json" || strings.HasSuffix(media, "+json"):
		return asJSON, nil
	case media == "application/x-www-form-urlencoded":
		return asForm, nil
	case media == "text/plain":
		return asText, nil
	}
	return 0, fmt.Errorf("a body cannot be of the type %q: use application/json, application/x-www-form-urlencoded or text/plain", header)
}

func (f format) escape(v any) string {
	text := fmt.Sprint(v)
	switch _, isJSON := v.(literal); {
	case f == asForm:
		return url.QueryEscape(text)
	case f == asJSON && !isJSON:
		quoted, _ := json.Marshal(text) // a string
		return string(quoted[1 : len(quoted)-1])
	}
	return text
}

// render fills in a template. Every value is escaped, whether its author has thought of that or not.
func (f format) render(name, source string, m Message) (string, error) {
	if len(source) > maxTemplate {
		return "", fmt.Errorf("the %s has %d bytes, and the limit is %d", name, len(source), maxTemplate)
	}
	t, err := template.New(name).Funcs(functions).Parse(source)
	if err != nil {
		return "", err
	}
	for _, part := range t.Funcs(template.FuncMap{escaper: f.escape}).Templates() {
		addEscaper(part.Root)
	}
	out := bounded.Buffer{Limit: 1 << 20}
	if err := t.Execute(&out, view{m, time.Now().Add(lifetime)}); err != nil {
		return "", err
	}
	if out.Cut {
		return "", fmt.Errorf("the %s makes more than %d bytes", name, out.Limit)
	}
	text := strings.TrimSpace(out.String())
	if f != asJSON || text == "" {
		return text, nil
	}
	if bad, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage))); ok {
		at := min(int(bad.Offset), len(text))
		return "", fmt.Errorf(`the %s makes no JSON: %w, at the end of %q; put values in quotes, as in "{{.Text}}", or give another Content-Type`, name, bad, text[max(0, at-40):at])
	}
	return text, nil
}

const escaper = "escape"

// addEscaper ends each action that prints with a call of the escaper, as html/template does.
func addEscaper(list *parse.ListNode) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		var branch parse.BranchNode
		switch n := node.(type) {
		case *parse.ActionNode:
			if len(n.Pipe.Decl) == 0 {
				n.Pipe.Cmds = append(n.Pipe.Cmds, &parse.CommandNode{NodeType: parse.NodeCommand, Pos: n.Pos, Args: []parse.Node{parse.NewIdentifier(escaper).SetPos(n.Pos)}})
			}
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.RangeNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}
		addEscaper(branch.List)
		addEscaper(branch.ElseList)
	}
}
