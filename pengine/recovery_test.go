package pengine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// recoveryNow is the time of the plans, in Unix seconds.
const recoveryNow = 10000

// recoveryNode describes a node by its attributes, as NAME=VALUE, and by the histories of its
// resources, each a list of OPERATION:EXPECTED:RC in order.
type recoveryNode struct {
	attrs     []string
	histories map[string]string
}

func (n recoveryNode) state(name string, primitives []*cib.Element) string {
	var attrs, resources strings.Builder
	for i, pair := range n.attrs {
		key, value, _ := strings.Cut(pair, "=")
		fmt.Fprintf(&attrs, `<nvpair id="%s%d" name="%s" value="%s"/>`, name, i, key, value)
	}
	for _, p := range primitives {
		fmt.Fprintf(&resources, `<lrm_resource id="%s" class="ocf" provider="test" type="%s">`, p.ID(), p.Get("type"))
		for i, op := range strings.Fields("probe:7:7 " + n.histories[p.ID()]) {
			parts, interval, digest := strings.Split(op, ":"), 0, "f2317cad3d54cec5d7d7aa7d0bf35cf8"
			if parts[0] == "monitor" {
				interval, digest = 60000, "4811cef7f7f94e3a35a70be7916cb2fd"
			} else if parts[0] == "probe" {
				parts[0] = "monitor"
			}
			fmt.Fprintf(&resources, `<lrm_rsc_op id="%s_%d" operation="%s" call-id="%[2]d" interval="%[4]d" rc-code="%s" op-status="0" op-digest="%s" last-rc-change="%d" transition-key="1:1:%s:x"/>`,
				p.ID(), i+1, parts[0], interval, parts[2], digest, recoveryNow-1, parts[1])
		}
		resources.WriteString("</lrm_resource>")
	}
	return fmt.Sprintf(`<node_state id="%s" uname="%[1]s" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="%[1]s">
<instance_attributes id="t%[1]s">%s</instance_attributes></transient_attributes><lrm id="%[1]s"><lrm_resources>%[3]s</lrm_resources></lrm></node_state>`, name, &attrs, &resources)
}

// recoveryPlan schedules the nodes a, b and c, and returns the starts, promotions and cleanups in alphabetical order.
func recoveryPlan(t *testing.T, auto bool, resources, constraints string, nodes [3]recoveryNode) (string, *Result) {
	t.Helper()
	parse := func(text string) *cib.Element {
		root, err := cib.Parse([]byte(text), t.Name())
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	var primitives []*cib.Element
	parse("<resources>" + resources + "</resources>").Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" {
			primitives = append(primitives, e)
		}
		return true
	})
	root := parse(fmt.Sprintf(`<cib crm_feature_set="3.16.1" have-quorum="1" dc-uuid="a"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="auto-recovery" value="%t"/></cluster_property_set></crm_config>
<nodes><node id="a" uname="a"/><node id="b" uname="b"/><node id="c" uname="c"/></nodes><resources>%s</resources><constraints>%s</constraints>
<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults></configuration><status>%s</status></cib>`,
		auto, resources, constraints, nodes[0].state("a", primitives)+nodes[1].state("b", primitives)+nodes[2].state("c", primitives)))
	res, err := Schedule(root, time.Unix(recoveryNow, 0), Options{LocalOnly: true, Explain: true})
	if err != nil {
		t.Fatal(err)
	}
	var steps []string
	for _, a := range res.Graph.Actions {
		if a.Operation == "clear_failcount" {
			steps = append(steps, "clear on "+a.Node)
		} else if a.Kind == RscOp && (a.Operation == "start" || a.Operation == "promote") {
			steps = append(steps, a.Operation+" "+cib.BaseID(a.Primitive.ID)+" on "+a.Node)
		}
	}
	slices.Sort(steps)
	return strings.Join(steps, ", "), res
}

func recoveryPrimitive(id, agent, meta string) string {
	if name, value, ok := strings.Cut(meta, "="); ok {
		meta = fmt.Sprintf(`<meta_attributes id="%s-m"><nvpair id="%[1]s-n" name="%s" value="%s"/></meta_attributes>`, id, name, value)
	}
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="test" type="%s">%s<operations><op id="%[1]s-o" name="monitor" interval="60s" timeout="20s"/></operations></primitive>`, id, agent, meta)
}

func TestCountCrash(t *testing.T) {
	for _, c := range [][2]string{{"", "1000"}, {"900", "900 1000"}, {"400 900", "400 900 1000"}, {"399 900", "900 1000"}, {"700 800 900", "1000"}} {
		if got := CountCrash(c[0], time.Unix(1000, 0)); got != c[1] {
			t.Errorf("after %q: %q, want %q", c[0], got, c[1])
		}
	}
}

func TestAutoRecovery(t *testing.T) {
	const (
		runs, crashed, unstarted = "start:0:0", "start:0:0 monitor:0:7", "start:0:1 stop:0:0"
		prefersA                 = `<rsc_location id="l" rsc="w" node="a" score="INFINITY"/>`
	)
	w, ip, db := recoveryPrimitive("w", "w", ""), recoveryPrimitive("ip", "IPaddr", ""), recoveryPrimitive("db", "db", "")
	crashes := func(times, history string, beside ...string) recoveryNode {
		n := recoveryNode{[]string{"fail-count-w#monitor_60000=3", CrashesPrefix + "w#monitor_60000=" + times}, map[string]string{"w": history}}
		for _, id := range beside {
			n.histories[id] = runs
		}
		return n
	}
	failedStart := func(ago int, beside ...string) recoveryNode {
		n := crashes("", unstarted, beside...)
		n.attrs = []string{"fail-count-w#start_0=INFINITY", fmt.Sprint("last-failure-w#start_0=", recoveryNow-ago)}
		return n
	}
	group := func(members ...string) string { return `<group id="g">` + strings.Join(members, "") + `</group>` }
	standby, working := recoveryNode{attrs: []string{"standby=on"}}, recoveryNode{histories: map[string]string{"w": runs}}
	misconfigured := failedStart(1)
	misconfigured.histories["w"] = "start:0:6 stop:0:0"
	for _, c := range []struct {
		name, resources, constraints string
		nodes                        [3]recoveryNode
		// classic is the plan without the option, if that differs.
		want, classic string
	}{
		{"second crash", w, "", [3]recoveryNode{crashes("1 2", crashed)}, "start w on a", ""},
		{"third crash", w, prefersA, [3]recoveryNode{crashes("1 2 3", crashed)}, "start w on b", "start w on a"},
		{"its group goes along", group(ip, w), "", [3]recoveryNode{crashes("1 2 3", crashed, "ip")}, "start ip on b, start w on b", "start w on a"},
		{"no other node", w, "", [3]recoveryNode{crashes("1 2 3", crashed), standby, standby}, "start w on a", ""},
		{"it works there again", w, "", [3]recoveryNode{crashes("1 2 3", runs)}, "", ""},
		{"no failback", w, prefersA, [3]recoveryNode{crashes("1 2 3", ""), working}, "", "start w on a"},
		{"a threshold of its own", recoveryPrimitive("w", "w", "migration-threshold=5"), "", [3]recoveryNode{crashes("1 2 3", crashed)}, "start w on a", ""},
		{"crashes everywhere", group(ip, w), "", [3]recoveryNode{crashes("7 8 9", crashed, "ip"), crashes("4 5 6", ""), crashes("1 2 3", "")}, "start ip on c, start w on c", "start w on a"},
		{"crashes everywhere beside a working service", group(db, w), "", [3]recoveryNode{crashes("7 8 9", crashed, "db"), crashes("4 5 6", ""), crashes("1 2 3", "")}, "start w on a", ""},
		{"an address leaves a crashing instance", `<clone id="k">` + w + `</clone>` + ip, `<rsc_colocation id="with" rsc="ip" with-rsc="k" score="INFINITY"/>`,
			[3]recoveryNode{crashes("1 2 3", crashed, "ip"), working, working}, "start ip on b, start w on a", "start w on a"},
		{"one failed start", w, "", [3]recoveryNode{failedStart(99)}, "start w on b", ""},
		{"not configured on one node", w, "", [3]recoveryNode{misconfigured}, "start w on b", "nothing"},
		{"an address that is not configured", ip, "", [3]recoveryNode{{histories: map[string]string{"ip": "probe:7:6 stop:0:0"}}}, "", ""},
		{"all starts have just failed", w, "", [3]recoveryNode{failedStart(3), failedStart(2), failedStart(1)}, "", ""},
		{"the oldest is tried again", group(ip, w), "", [3]recoveryNode{failedStart(40, "ip"), failedStart(50), failedStart(45)}, "clear on b", "nothing"},
		{"a working service stays", group(db, w), "", [3]recoveryNode{failedStart(40, "db"), failedStart(50), failedStart(45)}, "clear on a", "nothing"},
		{"a clone that runs nowhere", `<clone id="k">` + w + `</clone>`, "", [3]recoveryNode{failedStart(40), failedStart(50), failedStart(45)}, "clear on b", "nothing"},
		{"disabled", recoveryPrimitive("w", "w", "target-role=Stopped"), "", [3]recoveryNode{failedStart(40), failedStart(50), failedStart(45)}, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, _ := recoveryPlan(t, true, c.resources, c.constraints, c.nodes); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
			want := map[string]string{"": c.want, "nothing": ""}
			if _, special := want[c.classic]; !special {
				want[c.classic] = c.classic
			}
			if got, _ := recoveryPlan(t, false, c.resources, c.constraints, c.nodes); got != want[c.classic] {
				t.Errorf("without the option: %q, want %q", got, want[c.classic])
			}
		})
	}
	unstopped := failedStart(1)
	unstopped.histories["w"] = "start:0:1"
	for wait, last := range map[int64]recoveryNode{27: failedStart(1), 5: unstopped} {
		if _, res := recoveryPlan(t, true, w, "", [3]recoveryNode{failedStart(3), failedStart(2), last}); res.NextChange.Unix() != recoveryNow+wait {
			t.Errorf("the next attempt is at %v, want it in %d s", res.NextChange, wait)
		}
	}
	if _, res := recoveryPlan(t, true, w, prefersA, [3]recoveryNode{crashes("1 2 3", ""), working}); !strings.Contains(res.Why("w").Scores[0].Sentence, crashedID) {
		t.Error(res.Why("w").Scores[0].Sentence)
	}
}
