package readiness

import (
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
)

// wire gives this node eth0, with another machine at the far end, and returns a shell on each.
func wire(t *testing.T) (near, far func(string)) {
	other := exec.Command("unshare", "--net", "sh", "-c", "echo; exec sleep 600")
	ready, err := other.StdoutPipe()
	if err == nil {
		err = other.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = other.Process.Kill(), other.Wait() })
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	near = func(script string) {
		if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	far = func(script string) { near(fmt.Sprintf("nsenter -n -t %d sh -ec '%s'", other.Process.Pid, script)) }
	near(fmt.Sprintf("ip link add eth0 type veth peer name far address 02:00:00:00:00:99 netns %d; ip address add 192.0.2.2/24 dev eth0; ip link set eth0 up", other.Process.Pid))
	far("ip link set lo up; ip link set far up")
	succeeds(t, "sh", "-c", "ip link show eth0 | grep -q 'state UP'")
	far("until ip link show far | grep -q state.UP; do sleep 0.1; done")
	return near, far
}

func TestAddressOfAnotherNodeDoesNotAnswer(t *testing.T) {
	if !isolate(t) {
		return
	}
	near, far := wire(t)
	// twice runs two rounds, the time of grace apart, with the address active on a.
	twice := func(resource string, state ...string) (first, second *Result) {
		o, root, _ := scene{resources: resource}.build(t)
		a, err := cib.ParseText(strings.NewReplacer(state...).Replace(`<status><node_state id="a" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="a"><lrm_resources>
<lrm_resource id="v" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op id="v_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>
</lrm_resources></lrm></node_state></status>`), "a")
		if err != nil {
			t.Fatal(err)
		}
		root = cib.New("cib", "validate-with", "pacemaker-3.0", "have-quorum", "1").WithChild(root.First("configuration")).
			WithChild(a.WithChild(cib.New("node_state", "id", "b", "uname", "b", "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member")))
		if first, err = o.Run(t.Context(), root); err != nil {
			t.Fatal(err)
		}
		o.Memory = first.Memory
		for symptom := range o.Memory["v"].Symptoms {
			o.Memory["v"].Symptoms[symptom] -= grace.Milliseconds()
		}
		if second, err = o.Run(t.Context(), root); err != nil {
			t.Fatal(err)
		}
		return first, second
	}
	address := func(params ...string) string { return primitive("v", "ocf:heartbeat:IPaddr2", params...) }
	vip := address("ip=192.0.2.60")
	first, second := twice(vip)
	if o := second.Readiness.Obstacles; len(first.Readiness.Obstacles) > 0 || len(o) != 1 || o[0].Cause != finding.NoNetwork || !strings.Contains(o[0].Text, "Either b is cut off from that network, or a is") {
		t.Fatalf("first %+v, then %+v", first.Readiness, second.Readiness)
	}
	quiet := func(name, resource string, state ...string) {
		if _, r := twice(resource, state...); len(r.Readiness.Obstacles) > 0 {
			t.Errorf("%s: %+v", name, r.Readiness.Obstacles)
		}
	}
	quiet("node lost", vip, `in_ccm="true" crmd="online"`, `in_ccm="false" crmd="offline"`)
	quiet("failed", vip, `rc-code="0"`, `rc-code="1"`)
	quiet("stopping", vip, `"start"`, `"stop"`, `op-status="0"`, `op-status="-1"`)
	quiet("clone", `<clone id="c">`+vip+`</clone>`)
	quiet("loopback", address("ip=192.0.2.60", "nic=lo", "cidr_netmask=32"))
	quiet("other subnet", address("ip=198.51.100.60", "nic=eth0", "cidr_netmask=32"))
	near("ip link set eth0 arp off")
	quiet("no ARP", vip)
	near("ip link set eth0 arp on")
	far("ip address add 192.0.2.60/24 dev far")
	quiet("it answers", vip)
}

func TestDuplicates(t *testing.T) {
	if !isolate(t) {
		return
	}
	_, far := wire(t)
	for _, step := range []struct{ plant, want string }{
		{"ip address add 192.0.2.1/24 dev far", ""},
		{"ip address add 192.0.2.2/24 dev far", "02:00:00:00:00:99"},
		{"ip route add local 192.0.2.0/25 dev lo", ""}, // it answers for all
	} {
		far(step.plant)
		if got := Duplicates(t.Context(), "eth0", nil)[netip.MustParseAddr("192.0.2.2")].String(); got != step.want {
			t.Errorf("after %s: want %q, got %q", step.plant, step.want, got)
		}
	}
}
