package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
)

func TestDevicesThatPassTheirTestsAndCannotFence(t *testing.T) {
	for _, c := range []struct {
		agent, a, b string
		wrong       bool
	}{
		{"fence_ipmilan", "ip=bmc1", "ipaddr=bmc1", true},
		{"fence_ipmilan", "ip=bmc1", "ip=bmc2", false},
		{"fence_ipmilan", "ip=host ipport=6231", "ip=host ipport=6232", false},
		{"fence_apc", "ip=pdu plug=7", "ip=pdu plug=7", true},
		{"fence_apc", "ip=pdu plug=7", "ip=pdu plug=8", false},
		{"fence_virsh", "ip=host", "ip=host pcmk_reboot_action=off", false},
		{"fence_virsh", "ip=host", "ip=host pcmk_reboot_action=rebot", true},
		{"fence_virsh", "ip=host", "ip=host", false},
	} {
		resources := "<resources>"
		for node, params := range map[string]string{"a": c.a, "b": c.b} {
			resources += fmt.Sprintf(`<primitive id="f%s" class="stonith" type="%s"><instance_attributes id="i%[1]s">`, node, c.agent)
			for _, p := range append(strings.Fields(params), "pcmk_host_list="+node) {
				name, value, _ := strings.Cut(p, "=")
				resources += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, node, name, value)
			}
			resources += "</instance_attributes></primitive>"
		}
		root, err := cib.Parse([]byte(strings.NewReplacer("<resources>", resources, `value="false"`, `value="true"`).Replace(pair)), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0)})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Code == "fence-config" }) != c.wrong {
			t.Errorf("%+v: %v", c, r.Findings)
		}
	}
}
