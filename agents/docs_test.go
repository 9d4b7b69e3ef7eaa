package agents

import (
	"encoding/xml"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/generated"
)

// TestAgentsPage gives docs/agents.md a row for every agent, from its metadata.
func TestAgentsPage(t *testing.T) {
	table := generated.Table{{"Agent", "Purpose", "Required parameters"}}
	for _, typ := range Types() {
		a, _ := Lookup("ocf", "quorate", typ)
		var doc struct {
			Summary string `xml:"shortdesc"`
			Params  []struct {
				Name     string `xml:"name,attr"`
				Required bool   `xml:"required,attr"`
			} `xml:"parameters>parameter"`
		}
		must(t, xml.Unmarshal([]byte(a.MetaData()), &doc))
		var required []string
		for _, p := range doc.Params {
			if p.Required {
				required = append(required, generated.Code(p.Name))
			}
		}
		table = append(table, []string{generated.Code(typ), doc.Summary, strings.Join(required, ", ")})
	}
	generated.Tables(t, "../docs/agents.md", map[string]generated.Table{"Agents": table})
}
