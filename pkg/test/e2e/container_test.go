package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// containerHost sets podman up for a node, which has neither systemd nor control groups.
const containerHost = `set -e
rm /etc/containers; mkdir /etc/containers; cd /etc/containers
cp /lab/etc/containers/policy.json .
cat >storage.conf <<END
[storage]
driver = "vfs"
graphroot = "/tmp/containers"
runroot = "/run/containers/storage"
END
cat >containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
END
mountpoint -q /sys/fs/cgroup || mount -t cgroup2 -o ro none /sys/fs/cgroup
cp /lab/bin/quorate /var/lib/image
`

const containerCluster = `fence: disable
resources:
  vip:
    agent: IPaddr
    params: {ip: 192.168.71.205}
`

// containerCommands returns the commands in the manual's section on containers.
func containerCommands(t *testing.T) (build, mkdir, initialize, run, apply string) {
	t.Helper()
	page, err := os.ReadFile("../../../docs/install.md")
	must(t, err)
	_, section, _ := strings.Cut(strings.ReplaceAll(string(page), "\\\n", ""), "\n## In a container\n")
	section, _, _ = strings.Cut(section, "\n## ")
	lines := regexp.MustCompile(`(?m)^    .*`).FindAllString(section, -1)
	if len(lines) != 5 {
		t.Fatalf("docs/install.md has other commands than this test knows: %q", lines)
	}
	return lines[0], lines[1], lines[2], lines[3], lines[4]
}

func TestContainer(t *testing.T) {
	for _, name := range []string{"podman", "crun", "catatonit"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: %s is not installed", name)
		}
	}
	if uids, _ := os.ReadFile("/proc/self/uid_map"); !strings.Contains(string(uids), "4294967295") {
		t.Skip("SKIPPED: podman needs real root")
	}
	t.Parallel()
	build, mkdir, initialize, run, apply := containerCommands(t)
	containerfile, err := os.ReadFile("../../../docs/examples/Containerfile")
	must(t, err)
	c := newLab(t, program(t), "public", "heartbeat")
	c.names = []string{"alice", "bob", "carol"}
	c.add("client", lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.9/24")})
	shell := func(name, line string) string {
		t.Helper()
		r := c.runWithin(3*patience, name, "sh", "-c", "cd /var/lib/image && "+line) // building the image is slow beside other clusters
		if r.code != 0 {
			t.Fatalf("must succeed: %v", r)
		}
		return r.out
	}
	for i, name := range c.names {
		c.add(name, lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", i+1)},
			lab.Link{Name: "eth1", Segment: "heartbeat", Addr: prefix("10.0.0.%d/24", i+1)})
		c.write(name, "/var/lib/image/Containerfile", string(containerfile), 0o644)
		c.write(name, "/var/lib/image/cluster.yaml", containerCluster, 0o644)
		shell(name, containerHost)
		shell(name, build)
		shell(name, mkdir)
	}
	join := regexp.MustCompile(`quorate (join \S+)`).FindStringSubmatch(shell("alice", initialize))
	if join == nil {
		t.Fatal("init printed no command for the other nodes")
	}
	once, _, _ := strings.Cut(initialize, " init ")
	shell("bob", once+" "+join[1])
	shell("carol", once+" "+join[1])
	for _, name := range c.names {
		// The shortest deadtime that the manual allows.
		shell(name, `sed -i -E '/^(keepalive|warntime|deadtime|initdead)\s/d' /etc/ha.d/ha.cf && printf 'keepalive 500ms\ndeadtime 5\ninitdead 10\n' >>/etc/ha.d/ha.cf`)
		shell(name, run)
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, name := range c.names {
				t.Log(c.run(name, "podman", "logs", "quorate"))
			}
		}
	})
	inside := func(argv ...string) []string {
		return append([]string{"podman", "exec", "quorate", "quorate"}, argv...)
	}
	formed := func() {
		for _, name := range c.names {
			c.says(name, inside("crm_mon", "-1"), "Online: [ alice bob carol ]", "partition with quorum")
		}
	}
	formed()

	sampler := c.lab.NewSampler(floating, time.Millisecond)
	defer sampler.Stop()
	probe, err := c.nodes["client"].NewProbe(floating, 20*time.Millisecond)
	must(t, err)
	defer probe.Stop()
	servedByOther := func(not string) string {
		owner, since := c.ownedByOther(floating, not), time.Now()
		c.until("an answer from "+owner, func() (bool, string) {
			neighbour := c.ok("client", "ip", "neigh", "show", floating.String())
			return probe.LastReply().After(since) && strings.Contains(neighbour, c.nodes[owner].MAC("eth0")), neighbour
		})
		return owner
	}
	shell("bob", apply)
	owner := servedByOther("")
	c.says(owner, inside("status", "--all"), "HEALTHY", "Exclusion:  guaranteed")

	c.ok(owner, "podman", "stop", "quorate")
	if code := c.ok(owner, "podman", "inspect", "--format={{.State.ExitCode}}", "quorate"); code != "0\n" {
		t.Errorf("after podman stop the exit code is %s", code)
	}
	next := servedByOther(owner)
	// A new container finds the node's state in the volumes.
	c.ok(owner, "podman", "rm", "quorate")
	shell(owner, run)
	formed()
	c.ok(next, inside("crm_resource", "--wait")...)

	owner = servedByOther("")
	c.ok(owner, "podman", "kill", "quorate")
	servedByOther(owner)
	neverTwice(t, sampler)
}
