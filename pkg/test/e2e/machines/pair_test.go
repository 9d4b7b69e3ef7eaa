package machines

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// service is an init script of a web server whose page names its host.
const service = `#!/bin/sh
pid=/run/www.pid
case $1 in
start)
	$0 status >/dev/null && exit 0
	mkdir -p /www
	uname -n >/www/index.html
	busybox httpd -f -p 80 -h /www >/dev/null 2>&1 &
	echo $! >$pid;;
stop) [ ! -e $pid ] || kill $(cat $pid); rm -f $pid;;
status) [ -e $pid ] && kill -0 $(cat $pid) 2>/dev/null && echo running || { echo stopped; exit 3; };;
*) exit 2;;
esac
`

// couple describes two machines.
type couple struct {
	names [2]string
	// net is the network of clients without its last number, addr the address that is
	// asked, script the name of the service; the timers are added to hacf. What there is
	// to run is in haresources or cib.
	net, addr, script, hacf, haresources, cib string
	// adapt gives a machine what it has of its own.
	adapt func(i int, spec *vm.Spec)
	// prepare is a script that runs after each boot, before the daemon starts. Its
	// argument is the last number of the machine's address.
	prepare string
}

// pair is two machines and a client that asks the address they share.
type pair struct {
	*site
	couple
	deadtime time.Duration
}

// newPair boots two machines and starts their daemons.
func newPair(t *testing.T, c couple) *pair {
	p := &pair{site: newSite(t, "public", "second"), couple: c}
	hosts := "127.0.0.1 localhost\n"
	for i, name := range c.names {
		hosts += fmt.Sprintf("%s.%d %s\n", c.net, 101+i, name)
	}
	var boots sync.WaitGroup
	for i, name := range c.names {
		spec := vm.Spec{Name: name, Disk: 32, Memory: 256,
			Texts: map[string]string{"/etc/hosts": hosts, "/etc/ha.d/authkeys": "auth 1\n1 crc\n", "/etc/init.d/" + c.script: service},
			Links: []lab.Link{link("eth0", "public", fmt.Sprintf("%s.%d/24", c.net, 101+i)), link("eth1", "second", fmt.Sprintf("10.1.1.%d/24", 101+i))}}
		if c.haresources != "" {
			spec.Texts["/etc/ha.d/haresources"] = c.haresources
		}
		if c.cib != "" {
			spec.Texts["/var/lib/heartbeat/crm/cib.xml"] = c.cib
		}
		if c.adapt != nil {
			c.adapt(i, &spec)
		}
		boots.Go(func() { p.machine(spec) })
	}
	p.node("client", link("eth0", "public", c.net+".10/24"))
	boots.Wait()
	if t.Failed() {
		t.FailNow()
	}
	p.deadtime = p.site.deadtime()
	t.Logf("booted in %v: deadtime %v", p.slow.Round(time.Second), p.deadtime)
	ms := p.deadtime.Milliseconds()
	for _, name := range c.names {
		p.write(name, "/etc/ha.d/ha.cf", c.hacf+fmt.Sprintf("keepalive %dms\nwarntime %dms\ndeadtime %dms\ninitdead %dms\n", ms/10, ms/2, ms, 3*ms))
		p.begin(name)
	}
	return p
}

// begin makes a machine that has booted ready and starts its daemon.
func (p *pair) begin(name string) {
	p.t.Helper()
	if p.prepare != "" {
		p.ok(name, "sh", "-exc", p.prepare, "prepare", fmt.Sprint(101+slices.Index(p.names[:], name)))
	}
	p.start(name)
}

// served waits until the shared address shows the page of a host.
func (p *pair) served(name string) {
	p.t.Helper()
	p.says("client", name+"\n", "curl", "-s", "-m", "2", "http://"+p.addr+"/")
}

// logged waits until the daemon of a host has written a text.
func (p *pair) logged(name, text string) {
	p.t.Helper()
	p.until(fmt.Sprintf("%q in the log of %s", text, name), func() (bool, string) {
		b, err := os.ReadFile(p.daemons[name].(*vm.Process).Log)
		return err == nil && strings.Contains(string(b), text), string(b[max(0, len(b)-2000):])
	})
}

// returns powers a host on again; the address comes home.
func (p *pair) returns(name string) {
	p.t.Helper()
	if err := p.machines[name].Boot(p.patience()); err != nil {
		p.t.Fatal(err)
	}
	p.begin(name)
	p.served(name)
}

func (p *pair) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}
