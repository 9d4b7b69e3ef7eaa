package cib

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const agentSample = `<resource-agent name="a"><shortdesc>An
  agent</shortdesc>
<parameters>
  <parameter name="plug" obsoletes="port" required="1" reloadable="true" private="yes">
    <content type="select" default="x"><option value="x"/><option value="y"/></content>
  </parameter>
</parameters>
<actions><action name="on" timeout="20s" on_target="1"/></actions>
</resource-agent>`

func TestParseAgentMetadata(t *testing.T) {
	for _, strict := range []bool{true, false} {
		want := AgentMetadata{
			Short: "An agent",
			Params: []AgentParam{{Name: "plug", Type: "select", Default: "x", Options: []string{"x", "y"}, Obsoletes: "port",
				Required: true, Reloadable: true, Private: !strict}},
			Actions: []AgentAction{{Name: "on", Timeout: "20s", OnTarget: true}},
		}
		got, err := ParseAgentMetadata(agentSample, strict)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("strict %t: %v\n%s", strict, err, diff)
		}
		for text, readable := range map[string]bool{
			strings.Replace(agentSample, "An", "This & that", 1):       !strict,
			strings.Replace(agentSample, "An", "\xe4", 1):              !strict,
			strings.ReplaceAll(agentSample, "resource-agent", "agent"): strict,
			"usage: agent start|stop":                                  false,
		} {
			if _, err := ParseAgentMetadata(text, strict); (err == nil) != readable {
				t.Errorf("strict %t: %.50q: %v", strict, text, err)
			}
		}
	}
}

func FuzzParseAgentMetadata(f *testing.F) {
	f.Add(agentSample, true)
	f.Add(agentSample, false)
	f.Fuzz(func(t *testing.T, text string, strict bool) {
		m, err := ParseAgentMetadata(text, strict)
		if n := len(m.Params) + len(m.Actions); err != nil && n > 0 || n > strings.Count(text, "<") {
			t.Errorf("%+v, %v", m, err)
		}
	})
}
