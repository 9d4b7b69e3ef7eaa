package lvs

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestReportsOutlastAChangeOfMembership(t *testing.T) {
	var p Peers
	begin := time.Now()
	for _, step := range []struct {
		second, reports int
		crmd            string
		changed         bool
	}{{0, 1, "online", true}, {10, 1, "offline", false}, {11, 1, "online", false}, {20, 1, "offline", false}, {22, 0, "offline", true}} {
		set := cib.New("instance_attributes").WithChild(cib.New("nvpair", "name", ReportPrefix+"x", "value", Report{}.Encode()))
		node := cib.New("node_state", "uname", "n2", "crmd", step.crmd).WithChild(cib.New("transient_attributes").WithChild(set))
		root := cib.New("cib").WithChild(cib.New("status").WithChild(node))
		if got, changed := p.Read(root, "n1", "x", begin.Add(time.Duration(step.second)*time.Second)); len(got) != step.reports || changed != step.changed {
			t.Errorf("%+v: %v, %v", step, got, changed)
		}
	}
}
