package exclusion

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestCloneThatIsConfinedToOneNodeIsNotShared(t *testing.T) {
	const others = `<clone id="pings"><primitive id="ping" class="ocf" provider="heartbeat" type="Dummy"/></clone>
<clone id="disks"><meta_attributes id="p"><nvpair id="p1" name="promotable" value="true"/></meta_attributes>
<primitive id="disk" class="ocf" provider="heartbeat" type="Stateful"/></clone></resources><constraints>`
	with := func(rsc, other, more string) string {
		return `<rsc_colocation id="` + rsc + other + `" rsc="` + rsc + `" with-rsc="` + other + `" ` + more + `/>`
	}
	ban := func(node, more string) string {
		return `<rsc_location id="not-` + node + `" rsc="caches" node="` + node + `" score="-INFINITY" ` + more + `/>`
	}
	rule := func(expression string) string {
		return `<rsc_location id="l" rsc="caches"><rule id="r" score="-INFINITY"><expression id="e" ` + expression + `/></rule></rsc_location>`
	}
	const must = `score="INFINITY"`
	for constraints, shared := range map[string]bool{
		"":                                  true,
		with("caches", "ip", must):          false,
		with("caches", "ip", `score="100"`): true,
		with("ip", "caches", must):          true,
		with("caches", "disks", must):       true,
		with("caches", "disks", must+` with-rsc-role="Promoted"`):     false,
		with("caches", "disks", must+` with-rsc-role="Master"`):       false,
		with("caches", "pings", must) + with("pings", "ip", must):     false,
		with("caches", "pings", must) + with("pings", "caches", must): true,
		ban("n3", ""):                                        true,
		ban("n2", "") + ban("n3", ""):                        false,
		ban("n2", `role="Promoted"`) + ban("n3", ""):         true,
		rule(`attribute="#uname" operation="ne" value="n1"`): false,
		rule(`attribute="pingd" operation="not_defined"`):    true,
	} {
		text := strings.NewReplacer("%s", "1s", "</nodes>", `<node id="3" uname="n3"/></nodes>`, "</resources><constraints>", others+constraints).Replace(sample)
		root, err := cib.Parse([]byte(text), "sample")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Read(root, "n1", nil, time.Unix(0, 0))
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Resources["cache"].Shared; got != shared {
			t.Errorf("shared is %t with %s", got, constraints)
		}
	}
}

func TestChangesThatMakeACloneSingle(t *testing.T) {
	config := func(resources string) *cib.Element {
		root, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>`+
			resources+`</resources><constraints/></configuration><status/></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	db := agentXML("db", "mysql")
	clone := func(most string) string {
		return `<clone id="c"><meta_attributes id="m"><nvpair id="n" name="clone-max" value="` + most + `"/></meta_attributes>` + db + `</clone>`
	}
	for change, want := range map[[2]string]bool{
		{clone("3"), clone("1")}: true, {clone("3"), db}: true,
		{clone("3"), clone("2")}: false, {clone("3"), ""}: false, {clone("2"), db}: true, {db, clone("3")}: false,
	} {
		if got := MakesSingle(config(change[0]), config(change[1]), time.Now()); got != want {
			t.Errorf("%s: %v", change, got)
		}
	}
}
