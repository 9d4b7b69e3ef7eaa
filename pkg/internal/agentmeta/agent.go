// Package agentmeta finds resource and fence agents and reads their OCF metadata.
package agentmeta

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
)

// Name identifies an agent. Only the class ocf has providers.
type Name struct{ Class, Provider, Type string }

// String returns CLASS:PROVIDER:TYPE or CLASS:TYPE.
func (n Name) String() string {
	if n.Provider == "" {
		return n.Class + ":" + n.Type
	}
	return n.Class + ":" + n.Provider + ":" + n.Type
}

// ParseName is the reverse of [Name.String].
func ParseName(s string) (n Name, ok bool) {
	n.Class, n.Type, _ = strings.Cut(s, ":")
	if n.Class == "ocf" {
		n.Provider, n.Type, _ = strings.Cut(n.Type, ":")
	}
	return n, n.Class != "" && n.Type != "" && (n.Class != "ocf" || n.Provider != "")
}

// NameOf returns the agent of a primitive, template or lrm_resource element.
func NameOf(e *cib.Element) Name {
	n := Name{Class: e.Get("class"), Type: e.Get("type")}
	if n.Class == "ocf" {
		n.Provider = e.Get("provider")
	}
	return n
}

// Agent is the metadata of one agent.
type Agent struct {
	// XML is the document that the rest was read from.
	XML         string
	Short, Long string
	Params      []Param
	Actions     []Action
	// Builtin is set by [Catalog.Load] if this program itself is the agent.
	Builtin agents.Agent
}

// Param is one parameter.
type Param struct {
	Name, Type, Default, Short, Long string
	// Options are the values of the type select.
	Options []string
	// Obsoletes is an older name of the same parameter.
	Obsoletes                             string
	Required, Unique, Private, Deprecated bool
}

// Action is an operation with the times that the agent suggests.
type Action struct{ Name, Timeout, Interval, Role, Depth string }

// Param returns the parameter of that name, or nil.
func (a *Agent) Param(name string) *Param {
	for i := range a.Params {
		if a.Params[i].Name == name {
			return &a.Params[i]
		}
	}
	return nil
}

// Parse reads a resource-agent document. It tolerates the unescaped characters that
// shell scripts tend to print in descriptions.
func Parse(text string) (*Agent, error) {
	doc := etree.NewDocument()
	doc.ReadSettings.Permissive = true
	doc.ReadSettings.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	if err := doc.ReadFromString(strings.ToValidUTF8(text, "?")); err != nil {
		return nil, fmt.Errorf("the metadata is not XML: %w", err)
	}
	root := doc.SelectElement("resource-agent")
	if root == nil {
		return nil, errors.New("the metadata has no <resource-agent> element")
	}
	a := &Agent{XML: text, Short: childText(root, "shortdesc"), Long: childText(root, "longdesc")}
	for _, e := range root.FindElements("parameters/parameter") {
		a.Params = append(a.Params, parseParam(e))
	}
	for _, e := range root.FindElements("actions/action") {
		a.Actions = append(a.Actions, Action{attr(e, "name"), attr(e, "timeout"), attr(e, "interval"), attr(e, "role"), attr(e, "depth")})
	}
	return a, nil
}

func parseParam(e *etree.Element) Param {
	p := Param{
		Name: attr(e, "name"), Short: childText(e, "shortdesc"), Long: childText(e, "longdesc"), Obsoletes: attr(e, "obsoletes"),
		Required: flag(e, "required"), Private: flag(e, "private"),
		Unique:     flag(e, "unique") || attr(e, "unique-group") != "",
		Deprecated: flag(e, "deprecated") || e.SelectElement("deprecated") != nil,
	}
	if c := e.SelectElement("content"); c != nil {
		p.Type, p.Default = attr(c, "type"), attr(c, "default")
		for _, o := range c.SelectElements("option") {
			p.Options = append(p.Options, attr(o, "value"))
		}
	}
	return p
}

func attr(e *etree.Element, name string) string { return e.SelectAttrValue(name, "") }

func flag(e *etree.Element, name string) bool {
	on, err := cib.ParseBool(attr(e, name))
	return on && err == nil
}

func childText(e *etree.Element, tag string) string {
	if c := e.SelectElement(tag); c != nil {
		return strings.Join(strings.Fields(c.Text()), " ")
	}
	return ""
}
