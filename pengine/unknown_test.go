package pengine

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestUnknownResourcesAreListed(t *testing.T) {
	const agent = ` class="ocf" provider="test" type="x"`
	meta := func(name, value string) string {
		return `<meta_attributes id="m-` + name + `"><nvpair id="v-` + name + `" name="` + name + `" value="` + value + `"/></meta_attributes>`
	}
	entries := ""
	for _, id := range []string{"member", "off", "unique", "grouped"} {
		entries += `<lrm_resource id="` + id + `" ` + UnreleasedAttribute + `="true"/>`
	}
	root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<group id="g"><primitive id="member"`+agent+`/><primitive id="released"`+agent+`/></group>
<primitive id="off"`+agent+`>`+meta("target-role", "Stopped")+`</primitive>
<clone id="u">`+meta("globally-unique", "true")+`<primitive id="unique"`+agent+`/></clone>
<clone id="c"><group id="cg"><primitive id="grouped"`+agent+`/></group></clone>
</resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="member" `+UnreleasedAttribute+`="true">
<lrm id="1"><lrm_resources>`+entries+`</lrm_resources></lrm></node_state></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	res, err := Schedule(root, time.Unix(1_000_000, 0), Options{StatusOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, inactive := range []bool{false, true} {
		var b strings.Builder
		res.ResourceList(&b, ListOptions{Inactive: inactive})
		for line, want := range map[string]bool{
			"member\t(ocf:test:x):\t Unknown (may run on n1)\n":   true,
			"unique:0\t(ocf:test:x):\t Unknown (may run on n1)\n": true,
			"Unknown: [ n1 ]\n":                         true,
			"Stopped: [ n1 ]\n":                         false,
			"released\t(ocf:test:x):\t Stopped\n":       inactive,
			"off\t(ocf:test:x):\t Stopped (disabled)\n": inactive,
		} {
			if strings.Contains(b.String(), line) != want {
				t.Errorf("with inactive ones: %t; want %q: %t\n%s", inactive, line, want, &b)
			}
		}
	}
}

// A node whose daemon was stopped in maintenance is not unclean, and still runs what it ran.
func TestResourceOfANodeThatLeftIsListedAsActive(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<group id="g"><primitive id="db" class="ocf" provider="test" type="x"/></group></resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="down" `+UnreleasedAttribute+`="true"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="test" type="x"><lrm_rsc_op id="db_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	res, err := Schedule(root, time.Unix(1_000_000, 0), Options{StatusOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if res.ResourceList(&b, ListOptions{}); !strings.Contains(b.String(), "Started n1") {
		t.Errorf("active resources:\n%s", &b)
	}
}

func TestGuestThatMayHaveArrivedIsNotListedAsStopped(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="vm" class="ocf" provider="test" type="x"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive>
</resources><constraints/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s"><nvpair id="i" name="`+IncomingPrefix+`vm" value="ocf:test:x"/></instance_attributes></transient_attributes>
</node_state></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	res, err := Schedule(root, time.Unix(1_000_000, 0), Options{StatusOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if res.ResourceList(&b, ListOptions{}); !strings.Contains(b.String(), "Unknown (may run on n1)") {
		t.Errorf("active resources:\n%s", &b)
	}
}
