package pengine

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// TestDocumentedDefaults sets each option to the default that docs/options.md gives it.
// The scheduler must then read the same configuration as without the option.
func TestDocumentedDefaults(t *testing.T) {
	page, err := os.ReadFile("../docs/options.md")
	if err != nil {
		t.Fatal(err)
	}
	const (
		primitive = `<primitive id="p" class="ocf" provider="quorate" type="Stateful">`
		meta      = `<meta_attributes id="m">PAIR</meta_attributes>`
	)
	for _, c := range []struct{ section, options, resource string }{
		{"Cluster options", "PAIR", primitive + `</primitive>`},
		{"Cluster options", `PAIR<nvpair id="h" name="node-health-strategy" value="progressive"/><nvpair id="l" name="shutdown-lock" value="true"/>`, primitive + `</primitive>`},
		{"Resources", "", primitive + meta + `</primitive>`},
		{"Groups and clones", "", `<clone id="c">` + meta + primitive + `</primitive></clone>`},
		{"Groups and clones", "", `<master id="c">` + meta + primitive + `</primitive></master>`},
		{"Operations", "", primitive + `<operations><op id="o" name="start" interval="0">` + meta + `</op></operations></primitive>`},
	} {
		read := func(pair string) string {
			return readSettings(t, strings.ReplaceAll(`<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config><cluster_property_set id="s">`+c.options+
				`</cluster_property_set></crm_config><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>`+c.resource+
				`</resources><constraints/></configuration><status/></cib>`, "PAIR", pair))
		}
		_, table, _ := strings.Cut(string(page), "\n## "+c.section+"\n")
		table, _, _ = strings.Cut(table, "\n## ")
		rows := regexp.MustCompile("(?m)^\\|`([^`]+)`[^|]*\\|[^|]*\\|`([^`]+)`").FindAllStringSubmatch(table, -1)
		if len(rows) == 0 {
			t.Errorf("the section %q has no defaults", c.section)
		}
		unset := read("")
		for _, row := range rows {
			if strings.Contains(c.options, `"`+row[1]+`"`) {
				continue
			}
			if got := read(fmt.Sprintf(`<nvpair id="n" name=%q value=%q/>`, row[1], row[2])); got != unset {
				t.Errorf("%s is not the default of %s:\n  set: %s\nunset: %s", row[2], row[1], got, unset)
			}
		}
	}
}

// readSettings prints what the scheduler makes of the options of a cluster and its first resource.
func readSettings(t *testing.T, text string) string {
	t.Helper()
	root, err := cib.ParseText(text, "cib.xml")
	if err != nil {
		t.Fatal(err)
	}
	res, err := Schedule(root, time.Unix(0, 0), Options{StatusOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	s := res.s
	r, start := s.resources[0], s.operation(s.resources[0], tStart, 0)
	return fmt.Sprintf("%+v %v", s.cfg, []any{r.flags, r.priority, r.stickiness, r.failureTimeout, r.migrationThreshold, r.multi, r.restartWithDep, r.next,
		r.cloneMax, r.cloneNodeMax, r.cloneMin, r.promotedMax, r.promotedNodeMax, r.interleave, r.ordered,
		start.meta["timeout"], start.onFail, start.failRole, start.startDelay})
}
