package e2e

import (
	"fmt"
	"strings"
)

// tablePrimitive describes a resource. Attributes are written as NAME=VALUE.
type tablePrimitive struct {
	id string
	// agent is CLASS:TYPE or CLASS:PROVIDER:TYPE.
	agent        string
	params, meta []string
}

// xml gives every operation far more time than any deadline, as administrators do.
func (p tablePrimitive) xml() string {
	words := strings.Split(p.agent, ":")
	agent := fmt.Sprintf(`class=%q type=%q`, words[0], words[len(words)-1])
	if len(words) == 3 {
		agent += fmt.Sprintf(` provider=%q`, words[1])
	}
	ops := `<op id="` + p.id + `-monitor" name="monitor" interval="10s" timeout="120s"/>`
	for _, name := range []string{"start", "stop"} {
		ops += fmt.Sprintf(`<op id="%s-%s" name="%[2]s" interval="0" timeout="120s"/>`, p.id, name)
	}
	return fmt.Sprintf(`<primitive id=%q %s>%s%s<operations>%s</operations></primitive>`,
		p.id, agent, attributeSet("instance_attributes", p.id, p.params), attributeSet("meta_attributes", p.id, p.meta), ops)
}

// cloneXML returns a clone of the resource.
func (p tablePrimitive) cloneXML(meta ...string) string {
	id := p.id + "-clone"
	return fmt.Sprintf(`<clone id=%q>%s%s</clone>`, id, attributeSet("meta_attributes", id, meta), p.xml())
}

func attributeSet(element, owner string, attributes []string) string {
	pairs := ""
	for _, a := range attributes {
		name, value, _ := strings.Cut(a, "=")
		pairs += fmt.Sprintf(`<nvpair id="%s-%s-%s" name="%[3]s" value="%s"/>`, owner, element, name, value)
	}
	return fmt.Sprintf(`<%s id="%s-%[1]s">%[3]s</%[1]s>`, element, owner, pairs)
}
