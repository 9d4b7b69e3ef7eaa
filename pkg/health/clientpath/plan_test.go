package clientpath

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestPlan(t *testing.T) {
	const (
		address = `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="a"><nvpair id="ip" name="ip" value="192.0.2.10"/></instance_attributes></primitive>`
		unit    = `<primitive id="www" class="systemd" type="nginx"/>`
		track   = `<clone id="c"><primitive id="t" class="ocf" provider="quorate" type="Track"><instance_attributes id="b"><nvpair id="n" name="name" value="t"/><nvpair id="p" name="port" value="8404"/></instance_attributes></primitive></clone>`
		needs   = `<rsc_location id="l" rsc="vip"><rule id="r" score="-INFINITY"><expression id="e" attribute="t" operation="ne" value="ok"/></rule></rsc_location>`
		with    = `<rsc_colocation id="w" rsc="vip" with-rsc="c" score="INFINITY"/>`
		plain   = "n1 true {[] [] [] 0}"
	)
	for name, c := range map[string]struct {
		resources, constraints string
		edit                   []string
		want                   string
	}{
		"alone":                  {address + unit, "", nil, plain},
		"checked":                {address + track, needs, nil, "n1 true {[] [8404] [] 0}"},
		"in a group":             {`<group id="g">` + address + unit + `</group>`, "", nil, "n1 false {[] [] [www nginx.service] 0}"},
		"ordered":                {address + unit, `<rsc_order id="o" first="vip" then="www"/>`, nil, "n1 false {[] [] [www nginx.service] 0}"},
		"kept apart":             {address + unit, `<rsc_colocation id="w" rsc="vip" with-rsc="www" score="-INFINITY"/>`, nil, plain},
		"with a clone":           {address + `<clone id="c">` + unit + `</clone>`, with, nil, "n1 true {[] [] [www nginx.service] 0}"},
		"with a primary":         {address + `<clone id="c"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>`, with, nil, "n1 false"},
		"its server is stopping": {`<group id="g">` + address + unit + `</group>`, "", []string{`"www_last_0" operation="start" op-status="0"`, `"www_last_0" operation="stop" op-status="-1"`}, " false"},
		"failed":                 {address, "", []string{`rc-code="0"`, `rc-code="1"`}, " true"},
		"without quorum":         {address, "", []string{`have-quorum="1"`, `have-quorum="0"`}, " true"},
		"in maintenance":         {address, "", []string{`<crm_config/>`, `<crm_config><cluster_property_set id="s"><nvpair id="mm" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>`}, " true"},
		"its node is lost":       {address, "", []string{`in_ccm="true" crmd="online"`, `in_ccm="false" crmd="offline"`}, " true"},
		"cloned":                 {`<clone id="c">` + address + `</clone>`, "", nil, "none"},
	} {
		started := func(id, agent string) string {
			return fmt.Sprintf(`<lrm_resource id="%s" %s><lrm_rsc_op id="%[1]s_last_0" operation="start" op-status="0" call-id="1" rc-code="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>`, id, agent)
		}
		root, err := cib.ParseText(strings.NewReplacer(c.edit...).Replace(`<cib validate-with="pacemaker-3.0" have-quorum="1"><configuration><crm_config/><nodes><node id="n1" uname="n1"/></nodes>
<resources>`+c.resources+`</resources><constraints>`+c.constraints+`</constraints></configuration>
<status><node_state id="n1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="n1"><lrm_resources>`+
			started("vip", `class="ocf" provider="heartbeat" type="IPaddr2"`)+started("www", `class="systemd" type="nginx"`)+`</lrm_resources></lrm></node_state></status></cib>`), name)
		if err != nil {
			t.Fatal(err)
		}
		w, got := &World{Self: "n1"}, "none"
		w.Read(root)
		for _, a := range w.Addresses {
			got = fmt.Sprint(a.Holder, " ", a.Alone, " ", a.Servers)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
