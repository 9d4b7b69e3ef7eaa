package e2e

import "testing"

// TestSocketsWithABusyClient: each connection starts the service again, and with it the sockets that it requires.
func TestSocketsWithABusyClient(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system; port=7000
for name in tied loose; do for i in 1 2; do port=$((port + 1))
	printf "[Socket]\nListenStream=127.0.0.1:$port\nService=$name.service\nTriggerLimitBurst=0\n" >$name$i.socket
done; done
unit() { printf "[Unit]\nStartLimitIntervalSec=0\n$2\n[Service]\nExecStart=sleep 1000\n" >$1.service; }
unit loose; unit tied 'Requires=tied1.socket tied2.socket\nAfter=tied1.socket tied2.socket'`)
	// The service accepts no connection, so one is enough to keep a socket busy.
	connect := func(port, service string) {
		in("bash -c ': </dev/tcp/127.0.0.1/" + port + "'")
		c.until("the service runs", func() (bool, string) {
			state := in("systemctl show --value -p ActiveState " + service)
			return state == "active", state
		})
	}
	const add = "quorate resource add --force --op start.timeout=20s --op stop.timeout=20s "
	for _, s := range []struct{ name, port string }{{"tied", "7001"}, {"loose", "7003"}} {
		named := "n=" + s.name + "; "
		c.expectExit(holder, 0, named+add+"${n}1 systemd:${n}1.socket --meta target-role=Stopped")
		c.expectExit(holder, 0, named+add+"${n}2 systemd:${n}2.socket --meta target-role=Stopped --after ${n}1 --with ${n}1")
		c.expectExit(holder, 0, named+"quorate resource start ${n}1 && quorate resource start ${n}2")
		connect(s.port, s.name)
		c.expectExit(holder, 0, named+"quorate resource stop ${n}1")
		in(named + "! systemctl is-active $n ${n}1.socket ${n}2.socket")
		c.expectExit(holder, 0, named+"quorate resource remove ${n}2 && quorate resource remove ${n}1")
	}
	for _, unit := range []string{"tied1.socket", "tied.service"} { // the sockets need not be resources
		c.expectExit(holder, 0, add+"only systemd:"+unit)
		connect("7001", "tied")
		c.expectExit(holder, 0, "quorate resource stop only && quorate resource remove only")
		in("! systemctl is-active tied tied1.socket tied2.socket")
	}
}
