package cib

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/beevik/etree"
)

// AgentMetadata is what a resource or fence agent says of itself.
type AgentMetadata struct {
	Short   string
	Params  []AgentParam
	Actions []AgentAction
}

// AgentParam is one parameter of an agent.
type AgentParam struct {
	Name, Type, Default, Short, Long string
	// Options are the values of the type select.
	Options []string
	// Obsoletes is an older name of the same parameter.
	Obsoletes                                 string
	Required, Private, Deprecated, Reloadable bool
}

// AgentAction is an operation with the times that the agent suggests.
type AgentAction struct {
	Name, Timeout, Interval, Role, Depth string
	// OnTarget is set for an action of a fence agent that the target must run itself.
	OnTarget bool
}

// ParseAgentMetadata reads OCF metadata.
//
// Strict reading is for decisions about restarts and fencing, which must not rest on a guess:
// the text must be well-formed, and only 1 and true set a flag. Otherwise it tolerates the unescaped
// characters that shell scripts tend to print in descriptions and every boolean of [ParseBool].
// Almost any text passes as XML then, so the root must be a resource-agent element.
func ParseAgentMetadata(text string, strict bool) (AgentMetadata, error) {
	doc := etree.NewDocument()
	if !strict {
		doc.ReadSettings.Permissive = true
		doc.ReadSettings.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
		text = strings.ToValidUTF8(text, "?")
	}
	if err := doc.ReadFromString(text); err != nil {
		return AgentMetadata{}, fmt.Errorf("the metadata is not XML: %w", err)
	}
	root := doc.SelectElement("resource-agent")
	if root == nil && strict {
		root = doc.Root()
	}
	if root == nil {
		return AgentMetadata{}, errors.New("the metadata has no <resource-agent> element")
	}
	top := metadataElement{root, strict}
	m := AgentMetadata{Short: top.childText("shortdesc")}
	for _, e := range root.FindElements("parameters/parameter") {
		m.Params = append(m.Params, metadataElement{e, strict}.param())
	}
	for _, e := range root.FindElements("actions/action") {
		m.Actions = append(m.Actions, metadataElement{e, strict}.action())
	}
	return m, nil
}

type metadataElement struct {
	*etree.Element
	strict bool
}

func (e metadataElement) param() AgentParam {
	p := AgentParam{
		Name: e.attr("name"), Short: e.childText("shortdesc"), Long: e.childText("longdesc"), Obsoletes: e.attr("obsoletes"),
		Required: e.flag("required"), Private: e.flag("private"), Reloadable: e.flag("reloadable"),
		Deprecated: e.flag("deprecated") || e.SelectElement("deprecated") != nil,
	}
	if c := e.SelectElement("content"); c != nil {
		p.Type, p.Default = c.SelectAttrValue("type", ""), c.SelectAttrValue("default", "")
		for _, o := range c.SelectElements("option") {
			p.Options = append(p.Options, o.SelectAttrValue("value", ""))
		}
	}
	return p
}

func (e metadataElement) action() AgentAction {
	return AgentAction{e.attr("name"), e.attr("timeout"), e.attr("interval"), e.attr("role"), e.attr("depth"), e.flag("on_target")}
}

func (e metadataElement) attr(name string) string { return e.SelectAttrValue(name, "") }

func (e metadataElement) flag(name string) bool {
	v := e.attr(name)
	if e.strict || v == "" {
		return v == "1" || v == "true"
	}
	on, _ := ParseBool(v)
	return on
}

func (e metadataElement) childText(tag string) string {
	if c := e.SelectElement(tag); c != nil {
		return strings.Join(strings.Fields(c.Text()), " ")
	}
	return ""
}
