package e2e

import (
	"strings"

	"github.com/quorate/quorate/pkg/test/workload"
)

func init() {
	misbehavingRows = append(misbehavingRows,
		scriptRow("waits", "its stop waits for the daemon, as it should", `$writer 1 start`, `$writer 1 stop`),
		scriptRow("signals", "its stop signals the daemon and returns", `$writer 2 start`, `kill $(cat $pid)`),
		scriptRow("su", "the same for a daemon that was started by su", `su - root -c "$writer 2 start"`, `kill $(cat $pid)`),
		scriptRow("runuser", "the same by runuser", `runuser -l root -c "$writer 2 start"`, `kill $(cat $pid)`),
		scriptRow("lost", "its stop has lost track of a daemon without environment", `env -i $writer 1 start`, `true`),
		scriptRow("wrapper", "its stop kills only the wrapper of the daemon", `sh -c "$writer 1 serve; true" >/dev/null 2>&1 & echo $! >$pid.wrapper`, `kill -KILL $(cat $pid.wrapper); true`),
		scriptRow("deaf", "its daemon outlasts TERM", `$writer 100 start`, `kill $(cat $pid); true`),
		scriptRow("impatient", "its stop fails while the daemon is ending", `$writer 1 start`, `! kill $(cat $pid)`),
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
