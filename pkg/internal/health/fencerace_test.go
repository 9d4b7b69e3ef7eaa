package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
)

func TestPairThatWouldFenceBothNodes(t *testing.T) {
	for _, c := range []struct {
		param, option string
		arbiter       bool
		remedy        string
	}{
		{remedy: "pcmk_delay_base=a:10s"},
		{param: "pcmk_delay_base=5s", remedy: "pcmk_delay_base=a:15s"},
		{param: "delay=5", remedy: "pcmk_delay_base=a:10s"},
		{param: "pcmk_delay_base=a:10s"},
		{param: "pcmk_delay_max=10s"},
		{option: `<nvpair id="p" name="priority-fencing-delay" value="10s"/>`},
		{arbiter: true},
	} {
		name, value, _ := strings.Cut(c.param, "=")
		if name == "" {
			name, value = "ip", "pdu"
		}
		device := fmt.Sprintf(`<resources><primitive id="f" class="stonith" type="fence_apc"><instance_attributes id="i">
<nvpair id="l" name="pcmk_host_list" value="a b"/><nvpair id="d" name="%s" value="%s"/></instance_attributes></primitive>`, name, value)
		root, err := cib.ParseText(strings.NewReplacer("<resources>", device, `value="false"/>`, `value="true"/>`+c.option).Replace(pair), "test")
		if err != nil {
			t.Fatal(err)
		}
		status := statusOf("a", "b")
		if !c.arbiter {
			status.Electorate = nil
		}
		status.Electorate = append(status.Electorate, ccm.Elector{Name: "a", Votes: 100}, ccm.Elector{Name: "b", Votes: 100})
		r, err := Assess(Input{Root: root, Local: status, Now: time.Unix(10000, 0)})
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Code == "no-fence-delay" })
		if (i >= 0) != (c.remedy != "") || i >= 0 && !strings.Contains(r.Findings[i].Remedy, "set f "+c.remedy) {
			t.Errorf("%+v: %v", c, r.Findings)
		}
	}
}
