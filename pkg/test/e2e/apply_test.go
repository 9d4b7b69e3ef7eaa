package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"
)

// toldAgent appends its actions, and the password that it got, to a file.
const toldAgent = `#!/bin/sh
state=/run/told-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="Told"><version>1.0</version><parameters><parameter name="password"><content type="string"/></parameter><parameter name="url"><content type="string"/></parameter></parameters><actions><action name="monitor" interval="5s" timeout="20s"/></actions></resource-agent>';;
start) echo start $OCF_RESOURCE_INSTANCE $OCF_RESKEY_password >>/run/told; touch $state; while [ -e /run/told-slow ]; do sleep 0.05; done;;
stop) [ -e /run/told-stuck ] && exit 1; echo stop $OCF_RESOURCE_INSTANCE >>/run/told; rm -f $state;;
monitor) [ -e $state ] || exit 7;;
esac
`

func TestApplyFile(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Told", toldAgent)
	}
	c.form()
	const head = "fence: disable\nresources:\n"
	const disk = "  disk: {agent: ocf:test:Told, group: g, prefer: " + node + ", params: {password: 'file://secret'}}\n  g: {members: [disk, app]}\n"
	const app = "  app: {agent: ocf:test:Told, group: g}\n"
	c.write(node, "/etc/ha.d/secret", "hunter2\n", 0o600)
	apply := func(text string, code int, flags ...string) string {
		t.Helper()
		c.write(node, "/etc/ha.d/c.yaml", text, 0o644)
		r := c.run(node, append([]string{"quorate", "apply", "/etc/ha.d/c.yaml"}, flags...)...)
		if r.code != code || strings.Contains(r.String(), "hunter") {
			t.Fatalf("want the exit code %d: %s", code, r)
		}
		return r.String()
	}
	did := func(want string) {
		t.Helper()
		if got := strings.Join(strings.Fields(c.sh(node, "cat /run/told; : >/run/told").out), " "); got != want {
			t.Errorf("the agents did %q, want %q", got, want)
		}
	}
	versions := func() int { return strings.Count(c.ok(node, "quorate", "cib", "log"), "\n") }

	apply(head+disk+app, 10, "--dry-run", "--exit-code")
	did("")
	before := versions()
	c.write(node, "/etc/ha.d/c.yaml", head+disk+app, 0o644)
	var twice sync.WaitGroup
	for range 2 {
		twice.Go(func() {
			if r := c.run(node, "quorate", "apply", "/etc/ha.d/c.yaml"); r.code != 0 {
				t.Error(r)
			}
		})
	}
	twice.Wait()
	did("start disk hunter2 start app")
	apply(head+disk+app, 0, "--dry-run", "--exit-code")
	if out := apply(head+disk+app, 0, "--json"); !strings.Contains(out, `"changed": false`) || versions() != before+1 {
		t.Errorf("%d versions after %d: %s", versions(), before, out)
	}
	if out := c.ok(node, "cibadmin", "-Q") + c.ok(node, "quorate", "export"); strings.Contains(out, "hunter") {
		t.Errorf("the secret shows: %s", out)
	}

	// A new check must not stop what passes it, and one that fails everywhere is refused.
	checked := strings.Replace(app, "group: g", "group: g, check: 'shell:true'", 1)
	apply(head+disk+checked, 0)
	apply(head+disk+strings.Replace(checked, "true", "false", 1), 78)
	apply(head+disk+strings.Replace(checked, "true", `"test ! -e /etc/ha.d/secret"`, 1), 78) // fails only on the owner
	apply(head+disk+checked, 0, "--dry-run", "--exit-code")
	did("")

	renamed := head + strings.ReplaceAll(disk, "disk", "volume") + checked
	apply(renamed, 78)
	did("")
	c.ok(node, "quorate", "node", "maintenance", node)
	before = versions()
	if apply(renamed, 78, "--yes"); versions() != before {
		t.Error("a removal that cannot be made has left a stop behind")
	}
	c.ok(node, "quorate", "node", "online", node)
	apply(renamed, 0, "--yes")
	did("stop app stop disk start volume hunter2 start app")
	apply(head, 0, "--yes")
	did("stop app stop volume")

	// The status shows a start only after a second.
	c.ok(node, "touch", "/run/told-slow")
	apply(head+"  z: {agent: ocf:test:Told, prefer: "+node+"}\n", 0, "--no-wait")
	c.says(node, []string{"cat", "/run/told"}, "start z")
	if out := apply(head, 0, "--dry-run"); !strings.Contains(out, "Before the removal") {
		t.Errorf("a resource that is starting is not stopped first: %s", out)
	}
	c.ok(node, "rm", "/run/told-slow")
	apply(head, 0, "--yes")

	broken := head + "  y: {agent: ocf:test:Told, avoid: [litsha21, litsha22, litsha23]}\n"
	c.write(node, "/etc/ha.d/c.yaml", broken, 0o644)
	c.run(node, "quorate", "apply", "--force", "/etc/ha.d/c.yaml")
	if out := apply(broken, 0); !strings.Contains(out, "warning: y is stopped") {
		t.Errorf("a repeated apply hides that y does not run: %s", out)
	}
	apply(head, 0, "--yes")

	found := head + "  x: {agent: ocf:test:Told, params: {url: 'secret:file://secret'}}\n"
	apply(found, 0)
	c.write(node, "/etc/ha.d/secret", "hunter3\n", 0o600)
	apply(found, 78)

	// A removed resource whose stop has failed cannot be probed again.
	for _, name := range c.members() {
		c.ok(name, "touch", "/run/told-stuck")
	}
	c.ok(node, "cibadmin", "-D", "-X", `<primitive id="x"/>`)
	c.says(node, []string{"quorate", "status"}, "stop it by hand, then run: quorate resource retry --force x")
	c.want(node, 78, "", "quorate", "resource", "retry", "x")
}

// The agent changes its score while it demotes, which interrupts the transition of the restart.
func TestPromotedInstanceGetsAChangedParameter(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "quorate", "resource", "add", "db", "ocf:quorate:Stateful", "--promotable")
	stops := func() int { return len(matching(c.log(c.dc(c.members()...)), "Initiating action", "db_stop_0")) }
	out := c.ok(node, "quorate", "resource", "set", "db", "--force", "unpromoted_score=6")
	if n := stops(); n != 3 {
		t.Errorf("%d of 3 instances were restarted: %s", n, out)
	}
	_, primary, _ := strings.Cut(out, "promoted on ")
	out = c.ok(node, "quorate", "resource", "move", "db", c.other(strings.TrimSpace(primary)))
	if stops() != 3 || !strings.Contains(out, "demote db") {
		t.Errorf("a demotion alone must restart nothing: %s", out)
	}

	// What stops with a resource that the user has demoted is no failure of the command.
	c.ok(node, "quorate", "resource", "add", "app", "ocf:quorate:Dummy", "--with", "db", "--after", "db")
	if out := c.ok(node, "quorate", "resource", "set", "db", "--meta", "target-role=Unpromoted", "--force"); !strings.Contains(out, "app is stopped") {
		t.Errorf("the dependent's stop is not told: %s", out)
	}
}

// The history of the first name stays under this option, but it does not show that the two are different services.
func TestUndoneRenameWaitsForTheOtherName(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t)
	c.form()
	for _, name := range []string{"first", "second"} {
		c.write(node, "/etc/ha.d/c.yaml", "{fence: disable, options: {stop-orphan-resources: false}, resources: {"+name+": {agent: 'ocf:quorate:Dummy'}}}", 0o644)
		c.ok(node, "quorate", "apply", "--yes", "/etc/ha.d/c.yaml")
	}
	c.ok(node, "cibadmin", "-R", "-o", "resources", "-X", `<resources><primitive id="first" class="ocf" provider="quorate" type="Dummy"/></resources>`)
	c.says(node, []string{"crm_mon", "-1"}, "first waits: second was removed")
}

func TestInstancesDoNotTradePlaces(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t)
	c.form()
	for _, instances := range []string{"2", "3"} {
		c.write(node, "/etc/ha.d/c.yaml", "{fence: disable, resources: {d: {agent: Dummy, clone: true, meta: {clone-max: "+instances+"}, prefer: [litsha21=10, litsha22=20, litsha23=30]}}}", 0o644)
		if out := c.ok(node, "quorate", "apply", "--timeout", "40s", "/etc/ha.d/c.yaml"); strings.Contains(out, "stop d") || strings.Contains(out, "Move") {
			t.Error(out)
		}
	}
}

// The instance that is surplus by its order has the best score, so a second transition brings it back.
func TestPlanShowsTheTransitionThatFollows(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t)
	for _, name := range directors {
		c.agents(name, nil)
		c.addAgent(name, "Told", toldAgent)
	}
	c.form()
	for _, name := range directors {
		c.ok(node, "crm_attribute", "-N", name, "-l", "forever", "-n", "master-d", "-v", name[len(name)-1:]+"0")
	}
	var out string
	for _, instances := range []string{"3", "2"} {
		c.write(node, "/etc/ha.d/c.yaml", "{fence: disable, resources: {d: {agent: 'ocf:test:Told', promotable: true, operations: [], meta: {clone-max: "+instances+"}}}}", 0o644)
		out = c.ok(node, "quorate", "apply", "--timeout", "40s", "/etc/ha.d/c.yaml")
	}
	if !strings.Contains(out, "promoted on litsha23") || strings.Contains(out, "promote d on litsha22") && !strings.Contains(out, "And after that:") {
		t.Error(out)
	}
}

// A probe of the new resource before the old one has stopped would find the address, and it would never be started.
func TestNewResourceTakesAFormerAddress(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	const file = `{fence: disable, resources: {ip: {agent: IPaddr, params: {ip: %s}, group: g, prefer: litsha21},
  app: {agent: "ocf:quorate:Delay", params: {startdelay: 0, mondelay: 0, stopdelay: 1}, group: g}, g: {members: [ip, app]}, %s}}`
	c := newCluster(t)
	c.form()
	var out string
	for _, text := range []string{fmt.Sprintf(file, "192.168.71.50", ""), fmt.Sprintf(file, "192.168.71.51", "heir: {agent: IPaddr, params: {ip: 192.168.71.50}, prefer: litsha21}")} {
		c.write(node, "/etc/ha.d/c.yaml", text, 0o644)
		out = c.ok(node, "quorate", "apply", "/etc/ha.d/c.yaml")
	}
	if !strings.Contains(out, "start heir on "+node) || strings.Contains(out, "failed") {
		t.Error(out)
	}
}

// TestCommandsOutlastTheirStop: the stop kills what works in a directory, as an unmount does, and hangs up the login.
func TestCommandsOutlastTheirStop(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	const unmount = `stop) for p in /proc/[0-9]*; do [ "$(readlink $p/cwd)" = /var/lib/disk ] && kill -9 ${p#/proc/}; done; kill -HUP $(cat /run/login); `
	c := newCluster(t)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Told", strings.Replace(toldAgent, "stop) ", unmount, 1))
	}
	c.form()
	c.ok(node, "mkdir", "/var/lib/disk")
	c.write(node, "/var/lib/disk/secret", "hunter2\n", 0o600)
	inDisk := func(command string) {
		c.ok(node, "sh", "-c", "cd /var/lib/disk; echo $$ >/run/login; exec quorate "+command)
	}
	apply := func(name string) {
		c.write(node, "/var/lib/disk/c.yaml", "fence: disable\nresources:\n  "+name+": {agent: ocf:test:Told, prefer: "+node+", params: {password: 'file://secret'}}\n", 0o644)
		inDisk("apply --yes c.yaml")
	}
	apply("disk")
	apply("volume")
	c.says(node, []string{"cat", "/run/told"}, "stop disk", "start volume hunter2")

	before := c.version()
	c.ok(node, "quorate", "resource", "add", "later", "ocf:test:Told", "--prefer", node)
	inDisk("cib rollback " + before)
	inDisk("resource remove volume")
	c.says(node, []string{"cat", "/run/told"}, "stop later", "stop volume")
	if left := c.ok(node, "cibadmin", "-Q", "-o", "resources"); strings.Contains(left, "<primitive") {
		t.Errorf("a stopped resource is still configured:\n%s", left)
	}
}
