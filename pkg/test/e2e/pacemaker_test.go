package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// debianPath keeps this program's commands from Debian's daemons and their agents.
const debianPath = "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

// countingAgent is an agent that notes each change of state and leaves the work to Debian's.
const countingAgent = `#!/bin/sh
case $1 in start|stop|promote|demote) echo "$1 $OCF_RESOURCE_INSTANCE" >>/var/log/changes;; esac
exec /var/lib/agents/${0##*/} "$@"
`

const takeoverResources = `<resources><group id="shop">
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-a"><nvpair id="ip-a1" name="ip" value="192.168.71.205"/></instance_attributes>
 <operations><op id="ip-m" name="monitor" interval="10s" timeout="60s"/></operations></primitive>
<primitive id="web" class="ocf" provider="heartbeat" type="nginx"><instance_attributes id="web-a"><nvpair id="web-a1" name="configfile" value="/var/lib/nginx/shop.conf"/></instance_attributes>
 <operations><op id="web-m" name="monitor" interval="10s" timeout="60s"/></operations></primitive></group>
<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-m1" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"><operations>
 <op id="db-m" name="monitor" interval="10s" timeout="60s" role="Promoted"/><op id="db-u" name="monitor" interval="11s" timeout="60s" role="Unpromoted"/></operations></primitive></clone></resources>`

// pacemakerLab is three nodes on which Debian's Corosync and Pacemaker can run.
type pacemakerLab struct {
	*cluster
	corosync, pacemaker []*lab.Process
}

func newPacemakerLab(t *testing.T) *pacemakerLab {
	for _, file := range []string{"/usr/sbin/corosync", "/usr/sbin/pacemakerd", "/usr/sbin/nginx", "/usr/lib/ocf/resource.d/heartbeat/nginx"} {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("SKIPPED: needs Debian's corosync, pacemaker, nginx-light and resource-agents: %v", err)
		}
	}
	if err := os.Chown(t.TempDir(), 1, 1); err != nil {
		t.Skipf("SKIPPED: Pacemaker needs root, to change to the account hacluster: %v", err)
	}
	p := &pacemakerLab{cluster: newCluster(t)}
	p.slow = 3
	conf := "totem {\nversion: 2\ncluster_name: shop\ncrypto_cipher: aes256\ncrypto_hash: sha256\n}\n" +
		"system {\nmove_to_root_cgroup: no\nsched_rr: no\nallow_knet_handle_fallback: yes\n}\nlogging {\nto_stderr: yes\nto_syslog: no\n}\nquorum {\nprovider: corosync_votequorum\n}\nnodelist {\n"
	for i, name := range directors {
		conf += fmt.Sprintf("node {\nname: %s\nnodeid: %d\nring0_addr: 192.168.68.%d\n}\n", name, i+1, 201+i)
	}
	for _, name := range directors {
		p.write(name, "/var/lib/corosync/corosync.conf", conf+"}\n", 0o644)
		p.write(name, "/var/lib/corosync/authkey", strings.Repeat("shop", 64), 0o400)
		p.write(name, "/var/lib/nginx/shop.conf", "pid /run/nginx.pid;\nerror_log /var/log/nginx/error.log;\nevents {}\nhttp { server { listen 80; return 200 shop; } }\n", 0o644)
		p.write(name, "/var/lib/agents/counted", countingAgent, 0o755)
		p.ok(name, "sh", "-ec", `rm /etc/ha.d/ha.cf /etc/ha.d/authkeys /etc/corosync; ln -s /var/lib/corosync /etc/corosync
			chmod 1777 /dev/shm /tmp; mkdir -p /run/resource-agents /var/log/nginx; touch /var/log/changes
			install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine
			cd /usr/lib/ocf/resource.d/heartbeat
			for a in IPaddr2 nginx Stateful; do cp $a /var/lib/agents; mount --bind /var/lib/agents/counted $a; done`)
	}
	return p
}

// ofDebian makes a command line run Debian's command.
func ofDebian(argv ...string) []string { return append([]string{"env", debianPath}, argv...) }

func (p *pacemakerLab) everywhere(argv ...string) (started []*lab.Process) {
	for _, name := range directors {
		proc, err := p.nodes[name].Start(ofDebian(argv...)...)
		if err != nil {
			p.t.Fatal(err)
		}
		started = append(started, proc)
	}
	return started
}

func (p *pacemakerLab) startPacemaker() {
	p.corosync = p.everywhere("corosync", "-f")
	for _, name := range directors {
		p.says(name, ofDebian("corosync-quorumtool"), "Total votes:      3")
	}
	p.pacemaker = p.everywhere("pacemakerd")
	p.says(directors[0], ofDebian("crm_mon", "-1"), "Online: [ "+strings.Join(directors, " ")+" ]")
}

func (p *pacemakerLab) terminate(procs ...*lab.Process) {
	for _, proc := range procs {
		if err := proc.Signal(syscall.SIGTERM); err != nil {
			p.t.Fatal(err)
		}
	}
	for _, proc := range procs {
		select {
		case <-proc.Done():
		case <-time.After(3 * patience):
			p.t.Fatal("a daemon does not end")
		}
	}
}

// maintenance turns the mode on or off with the commands in a directory, and waits
// until the cluster has nothing left to do.
func (p *pacemakerLab) maintenance(dir string, on bool) {
	p.ok(directors[0], dir+"/crm_resource", "--wait")
	p.ok(directors[0], dir+"/crm_attribute", "-n", "maintenance-mode", "-v", fmt.Sprint(on))
	p.ok(directors[0], dir+"/crm_resource", "--wait")
}

// changes lists the starts, stops, promotions and demotions so far.
func (p *pacemakerLab) changes() (all string) {
	for _, name := range directors {
		all += name + ":\n" + p.ok(name, "cat", "/var/log/changes")
	}
	return all
}

// TestTakeoverFromPacemaker follows docs/migration.md there and back under a client.
func TestTakeoverFromPacemaker(t *testing.T) {
	t.Parallel()
	const theirs, ours = "/usr/sbin", "/lab/bin"
	const saveStatus = "/cibadmin -Q | quorate import pacemaker --cib - --status-script >/tmp/status.sh"
	p, first := newPacemakerLab(t), directors[0]
	for _, name := range directors {
		// A short dc-deadtime spares 20 s at each start.
		p.write(name, "/var/lib/pacemaker/cib/cib.xml", `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="f" name="stonith-enabled" value="false"/><nvpair id="d" name="dc-deadtime" value="3s"/>
</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`, 0o600)
		p.ok(name, "chown", "hacluster:haclient", "/var/lib/pacemaker/cib/cib.xml")
	}
	p.startPacemaker()
	p.ok(first, ofDebian("cibadmin", "-R", "-o", "resources", "-X", takeoverResources)...)
	p.says(first, ofDebian("crm_mon", "-1"), "Promoted: [")
	p.maintenance(theirs, true)
	before := p.changes()
	probe, err := p.nodes["litrout71"].NewProbe(floating, 20*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	defer probe.Stop()
	undisturbed := func(dir, stack string) {
		t.Helper()
		p.ok(first, "env", "PATH="+dir, "/bin/sh", "/tmp/status.sh")
		p.until("all promotion scores", func() (bool, string) {
			r := p.run(first, dir+"/crm_mon", "-1A")
			return strings.Count(r.out, "master-db") == len(directors), r.String()
		})
		p.maintenance(dir, false)
		p.says(first, []string{dir + "/crm_mon", "-1o"}, "Stack: "+stack, "Promoted: [", `interval="11000ms"`)
		p.says("litrout71", []string{"curl", "-s", floating.String()}, "shop")
		if after := p.changes(); after != before {
			t.Fatalf("resources were touched under %s; before:\n%safter:\n%s", stack, before, after)
		}
	}

	for _, name := range directors {
		p.ok(name, "sh", "-c", theirs+"/cibadmin -Q | quorate import pacemaker --cib -")
	}
	p.ok(first, "sh", "-c", theirs+saveStatus)
	p.terminate(p.pacemaker...)
	p.terminate(p.corosync...)
	p.form()
	undisturbed(ours, "quorate")
	p.noFinding()

	p.ok(first, "crm_attribute", "-N", first, "-n", "rack", "-v", "r7")
	p.maintenance(ours, true)
	p.ok(first, "sh", "-c", ours+saveStatus)
	p.ok(first, "sh", "-c", "cibadmin -Q -o configuration >/tmp/back.xml")
	for _, name := range directors {
		p.stop(name)
		if addrs := p.ok(name, "ip", "-4", "addr"); strings.Contains(addrs, "dynamic") {
			t.Errorf("an address on %s is left to expire:\n%s", name, addrs)
		}
	}
	p.startPacemaker()
	p.ok(first, ofDebian("cibadmin", "-R", "-o", "configuration", "-x", "/tmp/back.xml")...)
	undisturbed(theirs, "corosync")
	p.says(first, ofDebian("crm_attribute", "-N", first, "-n", "rack", "-G"), "r7")

	sent, end := len(probe.Echoes()), time.Now()
	p.until("an answer after the last ping that counts", func() (bool, string) { return probe.LastReply().After(end.Add(time.Second)), "" })
	for i, e := range probe.Echoes()[:sent] {
		if e.Answered.IsZero() {
			t.Fatalf("ping %d of %d, sent at %v, was lost", i, sent, e.Sent)
		}
	}
	t.Logf("%d pings, none lost", sent)
}
