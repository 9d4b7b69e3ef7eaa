package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

// BenchmarkPage draws 5000 resources on 64 nodes after a change of one of them.
func BenchmarkPage(b *testing.B) {
	const nodes, resources = 64, 5000
	var conf, list, state strings.Builder
	for n := range nodes {
		fmt.Fprintf(&list, `<node id="%d" uname="node%d"/>`, n, n)
		fmt.Fprintf(&state, `<node_state id="%d" uname="node%d" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="%d"><lrm_resources>`, n, n, n)
		for r := n; r < resources; r += nodes {
			fmt.Fprintf(&conf, `<primitive id="r%d" class="ocf" provider="heartbeat" type="Dummy"/>`, r)
			fmt.Fprintf(&state, `<lrm_resource id="r%d" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="r%d_last_0" operation_key="r%d_start_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>`, r, r, r)
		}
		state.WriteString(`</lrm_resources></lrm></node_state>`)
	}
	root, err := cib.Parse([]byte(`<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="1" admin_epoch="0"><configuration><crm_config/><nodes>`+list.String()+
		`</nodes><resources>`+conf.String()+`</resources><constraints/></configuration><status>`+state.String()+`</status></cib>`), "bench")
	if err != nil {
		b.Fatal(err)
	}
	tmpl, err := templates()
	if err != nil {
		b.Fatal(err)
	}
	p := &page{}
	for b.Loop() {
		pic, err := drawOf(root, nil, now)
		if err != nil {
			b.Fatal(err)
		}
		if p, err = p.draw(tmpl, pic); err != nil || len(p.blocks) != nodes+resources+2 {
			b.Fatal(len(p.blocks), err)
		}
	}
}
