package admin

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/health"
)

// A lost node with a topology: what is planned, by which devices in which order, and
// that nothing does it yet.
func TestNodeTellsWhoCouldFenceIt(t *testing.T) {
	device := func(id, name, value string) string {
		return `<primitive id="` + id + `" class="stonith" type="fence_x"><instance_attributes id="` + id + `-i"><nvpair id="` + id + `-n" name="` + name + `" value="` + value + `"/></instance_attributes></primitive>`
	}
	doc := strings.NewReplacer(`value="false"`, `value="true"`,
		`<resources>`, `<resources>`+device("ipmi", "pcmk_host_list", "n1")+device("pdu1", "pcmk_host_map", "n1:10")+device("pdu2", "pcmk_host_map", "n1:11"),
		`</constraints>`, `</constraints><fencing-topology><fencing-level id="first" target="n1" index="1" devices="ipmi"/><fencing-level id="second" target="n1" index="2" devices="pdu1,pdu2"/></fencing-topology>`,
		`uname="n1" in_ccm="true" crmd="online"`, `uname="n1" in_ccm="false" crmd="offline"`).Replace(web)
	out, errs, code := call(t, NewWhy, doc, "N1")
	if code != 0 || errs != "" || !strings.HasPrefix(out, "n1 is UNCLEAN (offline)\n  planned: n1 is fenced: ") {
		t.Errorf("code %d, %q, %s", code, errs, out)
	}
	for _, s := range []string{"with 10 attempts in a row at most", "level 1 (first): ipmi as n1, reboot (60s, 2 tries)\n",
		"level 2 (second): pdu1 as 10, off (60s, 2 tries), and once all are off on (60s, 2 tries)\n", "and: pdu2 as 11, off"} {
		if !strings.Contains(out, s) {
			t.Errorf("%q is missing in\n%s", s, out)
		}
	}
	if out, _, _ := call(t, NewWhy, doc, "n2"); !strings.Contains(out, "n2 is online\n  problem: no fence device can fence n2\n") {
		t.Errorf("n2: %s", out)
	}
	out, _, code = call(t, NewWhy, doc, "n1", "--json")
	var a health.Fate
	if err := json.Unmarshal([]byte(out), &a); err != nil || code != 0 || len(a.Steps) != 2 || a.Steps[1].Uses[1].Port != "11" || len(a.Planned) != 1 {
		t.Errorf("code %d, %v, %s", code, err, out)
	}
}

func TestNodeTellsWhatItsLossWouldDo(t *testing.T) {
	out, errs, code := call(t, NewWhy, web, "n2")
	if code != 0 || !strings.Contains(out, "If n2 is lost:") || !strings.Contains(out, "started on n1 (not checked there)") || !strings.Contains(out, "if each uses up its timeout") {
		t.Errorf("code %d, %q, %s", code, errs, out)
	}
}
