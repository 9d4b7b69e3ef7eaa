package e2e

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/rack"
)

//go:embed testdata/boot-systemd.sh
var bootSystemd string

// Where a test puts units and init scripts before the node boots systemd.
const (
	nodeUnits       = "/var/lib/units/"
	nodeInitScripts = "/var/lib/init.d/"
)

// daemonDropIn adapts the shipped unit to the lab. A new daemon would keep the
// resources of one that has failed, so none is started. With logind, as on a real
// machine, a server that an agent starts by su leaves the agent's cgroup for a session.
const daemonDropIn = `[Unit]
Wants=systemd-logind.service
After=systemd-logind.service
[Service]
ExecStart=
ExecStart=` + rack.Launcher + `
Environment=PATH=/lab/bin:/usr/sbin:/usr/bin:/sbin:/bin
StandardOutput=append:/var/log/quorate.log
Restart=no
`

// systemdNode is a node whose daemon runs under Debian's systemd, by the shipped unit.
type systemdNode struct {
	c    *cluster
	name string
	boot *lab.Process
}

// addSystemdNode adds a node whose systemd will have a control group below cgroup.
func (c *cluster) addSystemdNode(cgroup, name string, links ...lab.Link) *systemdNode {
	c.t.Helper()
	dir := filepath.Join(cgroup, name)
	must(c.t, os.Mkdir(dir, 0o755))
	n, err := c.lab.AddNode(lab.Spec{Name: name, Links: links, WithoutCgroup: true, Devices: map[string]string{"/lab/cgroup.procs": dir + "/cgroup.procs"}})
	must(c.t, err)
	c.nodes[name] = n
	for _, file := range []string{"quorate.service", "quorate-shutdown.service"} {
		unit, err := os.ReadFile("../../../docs/examples/" + file)
		must(c.t, err)
		c.write(name, nodeUnits+file, strings.ReplaceAll(string(unit), "/usr/local/bin/", "/lab/bin/"), 0o644)
	}
	c.write(name, nodeUnits+"quorate.service.d/lab.conf", daemonDropIn, 0o644)
	c.write(name, "/var/lib/boot-systemd", bootSystemd, 0o755)
	must(c.t, os.Symlink("disk/var/log/quorate.log", filepath.Join(n.Dir(), "quorate.log")))
	return &systemdNode{c: c, name: name}
}

// start boots systemd, which starts the daemon.
func (n *systemdNode) start() {
	n.c.t.Helper()
	var err error
	n.boot, err = n.c.nodes[n.name].Start("/var/lib/boot-systemd")
	must(n.c.t, err)
}

// entering returns a command that runs in systemd's namespaces, with its mounts.
func (n *systemdNode) entering(argv ...string) []string {
	ns := fmt.Sprintf("/proc/%d/ns/", n.boot.PID)
	return append([]string{"nsenter", "--mount=" + ns + "mnt", "--pid=" + ns + "pid_for_children"}, argv...)
}

// signalDaemon sends a signal to the daemon alone, not to its guard.
func (n *systemdNode) signalDaemon(s unix.Signal) {
	n.c.t.Helper()
	n.c.ok(n.name, n.entering("systemctl", "kill", "--kill-who=main", "--signal="+unix.SignalName(s), "quorate")...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
