package pengine

import (
	"fmt"
	"strings"
	"testing"
)

func TestReplicaSucceedsAFailedPrimary(t *testing.T) {
	const (
		replica, primary = "start:0:0", "start:0:0 promote:0:0"
		crashed          = primary + " monitor:8:7"
		restarted        = crashed + " demote:0:7 stop:0:0 start:0:0"
	)
	node := func(score int, history string, attrs ...string) recoveryNode {
		if strings.Contains(history, crashed) {
			attrs = append(attrs, fmt.Sprint("last-failure-kv#monitor_60000=", recoveryNow-1))
		}
		return recoveryNode{append(attrs, fmt.Sprint("master-kv=", score)), map[string]string{"kv": history}}
	}
	staleFor := func(seconds int) string { return fmt.Sprint(NotReplicatingPrefix, "kv=", recoveryNow-seconds) }
	prefer := func(score string) string {
		return `<rsc_location id="l" rsc="k" role="Promoted" node="a" score="` + score + `"/>`
	}
	for _, c := range []struct {
		name, agent, constraints string
		nodes                    [3]recoveryNode
		want                     string
	}{
		{"a crash", "redis", "", [3]recoveryNode{node(1000, crashed), node(1, replica), node(2, replica)}, "promote kv on c"},
		{"a crash on the preferred node", "redis", prefer("INFINITY"), [3]recoveryNode{node(1000, crashed), node(2, replica), node(1, replica)}, "promote kv on b"},
		{"a quick reboot", "redis", "", [3]recoveryNode{node(1000, ""), node(2, replica), node(1, replica)}, "promote kv on b"},
		{"afterwards it starts", "redis", "", [3]recoveryNode{node(1000, crashed+" stop:0:0"), node(2, primary), node(1, replica)}, "start kv on a"},
		{"and stays a replica", "redis", prefer("100"), [3]recoveryNode{node(1000, restarted), node(2, primary), node(1, replica)}, ""},
		{"until it is moved there", "redis", prefer("INFINITY"), [3]recoveryNode{node(1, restarted), node(2, primary), node(1, replica)}, "promote kv on a"},
		{"or its successor crashes", "redis", "", [3]recoveryNode{node(1, restarted), node(1000, crashed), node(-1, replica)}, "promote kv on a"},
		{"beside a replica that never failed", "redis", prefer("100"), [3]recoveryNode{node(1, restarted), node(1000, crashed), node(1, replica)}, "promote kv on c"},
		{"no replica can take it", "redis", "", [3]recoveryNode{node(1000, crashed), node(-1, replica), node(-1, replica)}, "promote kv on a, start kv on a"},
		{"an agent that keeps its data", "mysql", "", [3]recoveryNode{node(1000, crashed), node(1, replica), node(2, replica)}, "promote kv on a, start kv on a"},
		{"a stale replica", "redis", "", [3]recoveryNode{node(1000, crashed), node(1, replica), node(2, replica, staleFor(90))}, "promote kv on b"},
		{"only stale replicas", "redis", "", [3]recoveryNode{node(1000, crashed), node(1, replica, staleFor(90)), node(2, replica, staleFor(90))}, "promote kv on a, start kv on a"},
		{"the replicas noticed the crash first", "redis", "", [3]recoveryNode{node(1000, crashed), node(1, replica, staleFor(9)), node(2, replica, staleFor(9))}, "promote kv on c"},
		{"a first start", "redis", "", [3]recoveryNode{node(1, ""), node(2, ""), node(1, "")}, "promote kv on b, start kv on a, start kv on b, start kv on c"},
	} {
		t.Run(c.name, func(t *testing.T) {
			clone := `<clone id="k"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes>` +
				strings.Replace(recoveryPrimitive("kv", c.agent, ""), `name="monitor"`, `name="monitor" role="Promoted"`, 1) + `</clone>`
			if got, _ := recoveryPlan(t, false, clone, c.constraints, c.nodes); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}
