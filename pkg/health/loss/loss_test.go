package loss

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
)

// The findings that follow from an analysis are tested in package health.

// pair has a group on a, whose members took 2 s and 3 s to start.
const pair = `<cib have-quorum="1" dc-uuid="1" num_updates="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources><group id="g"><primitive id="fs" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></group></resources>
<constraints><rsc_location id="l" rsc="g" node="a" score="9"/></constraints></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="t"><nvpair id="t1" name="connections" value="7"/></instance_attributes></transient_attributes><lrm id="1"><lrm_resources>
<lrm_resource id="fs" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="fs_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x" exec-time="2000"/></lrm_resource>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="db_last_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0" transition-key="2:1:0:x" exec-time="3000"/></lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

func input(t testing.TB, replace ...string) Input {
	t.Helper()
	root, err := cib.ParseText(strings.NewReplacer(replace...).Replace(pair), "test")
	if err != nil {
		t.Fatal(err)
	}
	return Input{Root: root, Now: time.Unix(1e9, 0)}
}

func TestDurationIsTheLongestPath(t *testing.T) {
	a, err := Analyze(input(t))
	if err != nil {
		t.Fatal(err)
	}
	if l := a.Losses[0]; l.Usual != 5*time.Second || l.Limit != 40*time.Second || len(a.Losses[1].Effects) != 0 {
		t.Errorf("%+v", a)
	}
}

func TestCacheFollowsWhatMatters(t *testing.T) {
	hindered := input(t)
	hindered.Obstacles = map[string][]finding.Obstacle{"b": {{Resource: "db", Text: "no disk"}}}
	for name, c := range map[string]struct {
		in     Input
		reused bool
	}{
		"an attribute that nothing reads": {input(t, `value="7"`, `value="8"`, `num_updates="1"`, `num_updates="2"`), true},
		"standby":                         {input(t, `"connections"`, `"standby"`), false},
		"a constraint":                    {input(t, `score="9"`, `score="8"`), false},
		"an obstacle":                     {hindered, false},
	} {
		var cache Cache
		first, _ := cache.Analyze(input(t))
		if second, err := cache.Analyze(c.in); err != nil || (first == second) != c.reused {
			t.Errorf("%s: reused %v, %v", name, first == second, err)
		}
	}
}

func TestAnotherProcessGetsTheSameResult(t *testing.T) {
	in := input(t)
	in.Obstacles = map[string][]finding.Obstacle{"b": {{Resource: "db", Text: "no\ndisk"}}}
	var pipe, answer bytes.Buffer
	if err := in.Send(&pipe); err != nil {
		t.Fatal(err)
	}
	if err := Serve(&pipe, &answer); err != nil {
		t.Fatal(err)
	}
	got := &Analysis{}
	want, _ := Analyze(in)
	if err := json.Unmarshal(answer.Bytes(), got); err != nil || !reflect.DeepEqual(got.Losses, want.Losses) || !got.Losses[0].Effects[1].Fails() {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func FuzzServe(f *testing.F) {
	f.Add(`{"obstacles":{"b":[{"resource":"db"}]}}` + "\n" + pair)
	f.Add("{}\n<cib><configuration/></cib>")
	f.Fuzz(func(t *testing.T, text string) {
		_ = Serve(strings.NewReader(text), io.Discard) // any error will do, but no panic
	})
}

// After hb_standby a node has an attribute that lowers its score, and can take the line back.
func TestStandbyInHaresourcesIsNoFailedCheck(t *testing.T) {
	rule := []string{`name="connections" value="7"`, `name="standby-g" value="1"`,
		`node="a" score="9"/>`, `><rule id="r" score="-5"><expression id="e" attribute="standby-g" operation="eq" value="1"/></rule></rsc_location>`}
	marker := []string{`<cluster_property_set id="o">`, `<cluster_property_set id="haresources">`}
	for want, replace := range [][]string{append(marker, rule...), rule} {
		a, err := Analyze(input(t, replace...))
		if err != nil {
			t.Fatal(err)
		}
		if len(a.Unfit) != want {
			t.Errorf("unfit are %+v, want %d", a.Unfit, want)
		}
	}
}
