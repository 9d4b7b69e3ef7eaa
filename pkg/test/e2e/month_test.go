package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
)

const monthFile = `nodes:
  n1: 10.0.1.1
  n2: 10.0.1.2
  n3: 10.0.1.3
timers: {keepalive: 500ms, deadtime: 5}
authkey: file://key
fence: disable
lvs:
  web:
    address: 192.0.2.10:80
    real: [10.0.0.11, 10.0.0.12]
    gateway: 10.0.0.254
    prefer: n1
`

// TestMonth takes a serving cluster through the changes of a month, by the cluster file alone.
func TestMonth(t *testing.T) {
	t.Parallel()
	const newKey = "dGhlIGtleSBvZiB0aGUgc2Vjb25kIGhhbGYgb2YgdGhlIG1vbnRo"
	g := newLVSLab(t)
	for _, name := range g.servers {
		g.ok(name, "sh", "-ec", "uname -n >/var/www/html/index.html; ip route replace default via 10.0.0.254")
	}
	for i := 4; i <= 5; i++ {
		g.add(fmt.Sprint("n", i), lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.0.2.%d/24", i)},
			lab.Link{Name: "eth1", Segment: "servers", Addr: prefix("10.0.0.%d/24", i)},
			lab.Link{Name: "eth2", Segment: "heartbeat", Addr: prefix("10.0.1.%d/24", i)})
	}
	file, key := monthFile, ansibleKey
	initOn := func(changed bool, names ...string) {
		t.Helper()
		for _, name := range names {
			g.write(name, "/etc/ha.d/key", key+"\n", 0o600)
			g.withFile(name, file, "init --json --file", 0, fmt.Sprintf(`"changed":%v`, changed))
		}
	}
	// apply does what the Ansible role does, and then all of it again.
	apply := func(running []string, texts ...string) {
		t.Helper()
		initOn(false, running...)
		g.withFile("n2", file, "apply --yes --json", 0, append(texts, `"changed": true`)...)
		initOn(false, running...)
		g.withFile("n1", file, "apply", 0, "Nothing to change")
	}
	three, five := g.names, []string{"n1", "n2", "n3", "n4", "n5"}
	initOn(true, three...)
	g.form()
	apply(three)
	g.answeredBy("web1", "web2")
	g.owned(virtualAddress, "n1")
	g.ok("n1", "sh", "-c", "echo "+vaultPassword+" | cibsecret -C set vault 1")
	sampler := g.lab.NewSampler(virtualAddress, pollEvery/10)
	defer sampler.Stop()
	_, err := g.nodes["client"].Start("sh", "-c", "while :; do curl -sfm4 http://192.0.2.10/ || echo failed at $(date +%T); sleep 0.1; done >/var/lib/answers")
	must(t, err)

	t.Log("metrics on")
	g.withFile("n1", file+"ha.cf: [respawn root /usr/local/bin/missing]\n", "apply", 78, "/usr/local/bin/missing", "Nothing was changed")
	file += "ha.cf: [metrics :9664]\n"
	apply(three, "+ ha.cf: metrics :9664")
	g.says("client", []string{"curl", "-s", "192.0.2.3:9664/metrics"}, "quorate_")

	t.Log("five nodes")
	small := file
	file = strings.Replace(file, "timers:", "  n4: 10.0.1.4\n  n5: 10.0.1.5\ntimers:", 1)
	initOn(true, "n4", "n5")
	g.start("n4", "n5")
	apply(five, "+ nodes: n4", "+ nodes: n5")
	g.formed(five...)

	t.Log("three again")
	file = small
	g.withFile("n2", file, "apply", 78, "lacks node n4, node n5")
	apply(three, "- nodes: n4", "- nodes: n5")
	g.ended("n4")
	g.ended("n5")

	t.Log("a new key and new timers, while a node is down")
	g.stop("n3")
	file, key = strings.Replace(file, "deadtime: 5", "deadtime: 6", 1), newKey
	apply(three[:2], "~ authkey", "the old key is still accepted")
	g.says("n2", []string{"quorate", "status"}, "its rotation waits for n3")
	g.start("n3")
	for _, name := range three {
		g.becomes(name, 0, "auth 2\n2 aes-gcm "+newKey+"\n", "cat", "/etc/ha.d/authkeys")
	}
	g.becomes("n3", 0, "6\n", "cl_status", "hbparameter", "-p", "deadtime")
	g.formed(three...)
	g.write("n1", "/etc/ha.d/key", ansibleKey, 0o600)
	g.withFile("n1", file, "apply", 78, "the cluster has replaced this key")

	t.Log("a replaced node, with another address")
	g.stop("n3")
	g.eraseDisk("n3")
	g.ok("n3", "sh", "-ec", "ip address del 10.0.1.3/24 dev eth2; ip address add 10.0.1.33/24 dev eth2")
	file = strings.Replace(file, "10.0.1.3\n", "10.0.1.33\n", 1)
	initOn(true, "n3")
	g.start("n3")
	apply(three, "+ ha.cf: ucast eth2 10.0.1.33")
	g.formed(three...)
	g.becomes("n3", 0, vaultPassword+"\n", "cibsecret", "-C", "get", "vault", "1")
	g.becomes("n3", 0, "", "sh", "-c", "quorate status >/dev/null")

	t.Log("a removed node comes back as the arbiter")
	file = strings.Replace(file, "  n3: 10.0.1.33\n", "", 1)
	g.withFile("n2", file, "apply --yes --force", 0, "- nodes: n3")
	g.ended("n3")
	file += "arbiter: n3=10.0.1.33\n"
	apply(three[:2], "+ arbiter: n3", "the votes of n3 are missing")
	initOn(true, "n3")
	initOn(false, "n3")
	g.ok("n3", "sh", "-c", "ls /var/lib/heartbeat/former-*/cluster.db /etc/ha.d/ha.cf.former-*")
	g.daemons["n3"], err = g.nodes["n3"].Start("quorate", "arbiter")
	must(t, err)
	g.becomes("n1", 0, "active\n", "cl_status", "nodestatus", "n3")
	g.becomes("n1", 0, "", "sh", "-c", "quorate status >/dev/null")

	if answers := g.diskFile("client", "/var/lib/answers"); strings.Contains(answers, "failed") || strings.Count(answers, "web") < 50 {
		t.Errorf("%d answers, and %q", strings.Count(answers, "web"), matching(answers, "failed"))
	}
	if h := sampler.History(); len(h) != 1 {
		t.Errorf("the address did not stay on n1: %v", h)
	}
	for _, name := range three {
		if found := g.sh(name, "grep -rls -D skip "+newKey+" /var/lib /var/log /run").out; found != "" || strings.Contains(g.log(name), newKey) {
			t.Errorf("the key is in the log of %s, or in: %s", name, found)
		}
	}
}
