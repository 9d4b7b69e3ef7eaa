package e2e

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/test/workload"
)

func init() {
	misbehavingRows = append(misbehavingRows,
		unitRow("spared", "KillMode= spares its worker", "[Service]\nKillMode=process\nExecStart=sh -c 'WRITER 1 serve & wait'"),
		unitRow("deaf", "its worker outlives SIGTERM and systemd's patience", "[Service]\nSendSIGKILL=no\nTimeoutStopSec=1\nExecStart=WRITER 100 serve"),
		unitRow("login", "su would take its worker into a login session", "[Service]\nExecStart=sh -c 'su root -c \"WRITER 1 start\"; exec sleep 1000'"),
		unitRow("umbrella", "its part stops after it", "[Unit]\nWants=umbrella-2.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true",
			"[Unit]\nPartOf=umbrella.service\nBefore=umbrella.service\n[Service]\nExecStart=WRITER 1 serve"),
		unitRow("revived", "its handler keeps starting it", "[Unit]\nOnSuccess=revived-2.service\nOnFailure=revived-2.service\n[Service]\nExecStart=WRITER 0 serve",
			"[Service]\nExecStart=sh -c 'while sleep 0.5; do systemctl start --no-block revived; done'"),
		agentRow{"contained", "its container outlives the client", []string{"/usr/bin/podman", "/usr/bin/crun"}, func(c *tableCluster, id string) tableService {
			preparePodman(c)
			return unitRow(id, "", fmt.Sprintf("[Service]\nTimeoutStopSec=1\nExecStart=podman run --rm --name %s %s localhost/writer WRITER 100 serve", id, podmanOptions)).install(c, id)
		}},
	)
}

// unitRow is the service ID, with further ones ID-2 and so on. WRITER stands for the writer and its name.
func unitRow(id, title string, units ...string) agentRow {
	return agentRow{id: id, title: title, install: func(c *tableCluster, id string) tableService {
		for i, text := range units {
			name := strings.TrimSuffix(fmt.Sprint(id, "-", i+1), "-1")
			c.writeEverywhere(nodeUnits+name+".service", strings.ReplaceAll(text, "WRITER", workload.Agent+" "+id)+"\n")
		}
		xml := tablePrimitive{id: id, agent: "systemd:" + id, meta: []string{misbehavingRelease}}.xml()
		return tableService{
			xml:     strings.Replace(xml, `name="stop" interval="0" timeout="120s"`, `name="stop" interval="0" timeout="8s"`, 1),
			writers: []writerHistory{c.records(id)},
		}
	}}
}
