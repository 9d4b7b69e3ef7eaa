package e2e

import "testing"

func TestSurvivorsFinishTheirSave(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`echo 'trap "trap : INT; sleep $3 && touch /run/$1.saved; exit" $2; touch /run/$1.ready; while :; do sleep 0.1; done' >/run/worker`)
	for id, unit := range map[string]string{
		"unsignalled": "KillMode=mixed\nExecStart=sh -c 'sh /run/worker %N TERM 2 & wait'",
		"signalled":   "KillSignal=INT\nTimeoutStopSec=1\nExecStart=sh /run/worker %N INT 14\nKillMode=process",
	} {
		in("cat >/etc/systemd/system/" + id + ".service <<END\n[Service]\nSendSIGKILL=no\n" + unit + "\nEND")
		c.ok(holder, "quorate", "resource", "add", id, "systemd:"+id, "--op", "stop.timeout=20s", "--force")
		in("until test -e /run/" + id + ".ready; do sleep 0.05; done")
		c.ok(holder, "quorate", "resource", "stop", id)
		if in("find /run -maxdepth 1 -name "+id+".saved") == "" {
			t.Errorf("the save of %s was aborted", id)
		}
	}
}
