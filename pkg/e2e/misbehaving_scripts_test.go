package e2e

import (
	"strings"

	"github.com/quorate/quorate/pkg/internal/workload"
)

func init() {
	misbehavingRows = append(misbehavingRows,
		scriptRow("waits", "its stop waits for the daemon, as it should", `$writer 1 start`, `$writer 1 stop`),
	)
}

// scriptRow is an init script that systemd does not run. Its commands find the writer in $writer, and that one's pid file in $pid.
func scriptRow(id, title, start, stop string) agentRow {
	return agentRow{id: id, title: title, install: func(c *tableCluster, id string) tableService {
		c.writeEverywhere(nodeInitScripts+id, `#!/bin/sh
writer="`+workload.Agent+` `+id+`" pid=/run/`+id+`.pid
case $1 in
start) `+start+`
	until [ -s $pid ]; do sleep 0.02; done ;;
stop) `+stop+` ;;
status) $writer 0 status ;;
esac
`)
		xml := tablePrimitive{id: id, agent: "lsb:" + id, meta: []string{misbehavingRelease}}.xml()
		return tableService{
			xml:     strings.Replace(xml, `name="stop" interval="0" timeout="120s"`, `name="stop" interval="0" timeout="6s"`, 1),
			writers: []writerHistory{c.records(id)},
		}
	}}
}
