// Package agentmeta finds resource and fence agents and reads their OCF metadata.
package agentmeta

import (
	"strings"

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
	XML string
	cib.AgentMetadata
	// Builtin is set by [Catalog.Load] if this program itself is the agent.
	Builtin agents.Agent
}

// Param returns the parameter of that name, or nil.
func (a *Agent) Param(name string) *cib.AgentParam {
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
	m, err := cib.ParseAgentMetadata(text, false)
	if err != nil {
		return nil, err
	}
	return &Agent{XML: text, AgentMetadata: m}, nil
}
