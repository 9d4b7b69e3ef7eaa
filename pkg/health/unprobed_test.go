package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestNotStoppedBeforeItIsProbed(t *testing.T) {
	for constraint, want := range map[string]ResourceState{
		"": Unknown,
		`<rsc_location id="l" rsc="db" node="b" score="-INFINITY" resource-discovery="never"/>`: Stopped,
	} {
		text := strings.NewReplacer("start", "stop", "<constraints/>", "<constraints>"+constraint+"</constraints>").Replace(pair)
		root, err := cib.Parse([]byte(text), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0), Explain: true})
		if err != nil || r.Resources[0].State != want {
			t.Errorf("%+v, %v; want %s", r, err, want)
		}
	}
}

func TestNotDisabledWhileItsHistoryIsErased(t *testing.T) {
	const stopping = `<lrm_rsc_op id="db_pending_stop_0" operation_key="db_stop_0" operation="stop" interval="0" call-id="9" rc-code="193" op-status="-1" transition-key="1:1:0:x"/>`
	begin, end := strings.Index(pair, "<lrm_rsc_op"), strings.Index(pair, "</lrm_resource>")
	for history, want := range map[string]ResourceState{"": Unknown, stopping: Pending} {
		text := strings.NewReplacer(`<lrm_resource id="db"`, `<lrm_resource quorate-forgotten="true" id="db"`,
			"<operations>", `<meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes><operations>`).Replace(pair[:begin] + history + pair[end:])
		root, err := cib.Parse([]byte(text), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0)})
		if err != nil || r.Resources[0].State != want {
			t.Errorf("%+v, %v; want %s", r, err, want)
		}
	}
}

func TestNotStoppedOnANodeThatLeftItRunning(t *testing.T) {
	text := strings.Replace(pair, `uname="a" in_ccm="true" crmd="online" join="member" expected="member"`,
		`uname="a" in_ccm="false" crmd="offline" join="down" expected="down" quorate-unreleased="true"`, 1)
	root, err := cib.Parse([]byte(text), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Assess(Input{Root: root, Local: statusOf("b", "a"), Now: time.Unix(10000, 0)})
	if err != nil || r.Resources[0].Summary() != "unknown; may still run on a" {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestUnmanagedIsUnknownWhileItsHistoryIsErased(t *testing.T) {
	begin, end := strings.Index(pair, "<lrm_rsc_op"), strings.Index(pair, "</lrm_resource>")
	text := strings.NewReplacer(`<lrm_resource id="db"`, `<lrm_resource quorate-forgotten="true" id="db"`,
		"<operations>", `<meta_attributes id="m"><nvpair id="r" name="maintenance" value="true"/></meta_attributes><operations>`).Replace(pair[:begin] + pair[end:])
	root, err := cib.Parse([]byte(text), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0), Explain: true})
	if err != nil || r.Resources[0].State != Unknown || !strings.Contains(fmt.Sprint(r.Findings), "db may run on a, where it is not probed yet") {
		t.Errorf("%+v, %v", r, err)
	}
}
