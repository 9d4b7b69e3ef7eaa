package machines

import (
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// floating is the address that clients ask, in the article on three directors.
var floating = netip.MustParseAddr("192.168.71.205")

const authkeys = "auth 1\n\n1 sha1 ca0e08148801f55794b23461eb4106db\n"

var directors = []string{"litsha21", "litsha22", "litsha23"}

// realServers are the web servers of the article, with the ends of their addresses.
var realServers = map[string]int{"litstat1": 220, "litstat2": 150, "litstat3": 121, "litstat4": 145, "litstat5": 185, "litstat6": 186}

// article is where the listings are taken from that are not ours.
const article = "../../../../../shared/seeds/003_6e572dc9cfb0c729.txt"

// listing returns a listing of the article, whose lines have a blank in front; "" where
// the article is not at hand.
func listing(t *testing.T, number int) string {
	t.Helper()
	b, err := os.ReadFile(article)
	if err != nil {
		t.Logf("the article is not here (%v): a text with the same effect is used", err)
		return ""
	}
	_, text, found := strings.Cut(string(b), fmt.Sprintf("\n清单 %d. ", number))
	_, text, _ = strings.Cut(text, "\n")
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" && !strings.HasPrefix(line, " ") {
			break
		}
		out.WriteString(strings.TrimPrefix(line, " "))
	}
	if !found || out.Len() == 0 {
		t.Fatalf("%s has no listing %d", article, number)
	}
	return out.String()
}

// haConfig is listing 5, the script that fills the table of the kernel.
func haConfig(t *testing.T) string {
	if text := listing(t, 5); text != "" {
		return text
	}
	var s strings.Builder
	s.WriteString("#!/bin/sh\necho 1 >/proc/sys/net/ipv4/ip_forward\nfor d in all default eth0; do echo 0 >/proc/sys/net/ipv4/conf/$d/send_redirects; done\n/sbin/ipvsadm -C\n")
	for _, port := range []string{"http", "https"} {
		fmt.Fprintf(&s, "/sbin/ipvsadm -A -t %s:%s -s rr\n", floating, port)
		for _, host := range realServers {
			fmt.Fprintf(&s, "/sbin/ipvsadm -a -t %s:%s -r 192.168.71.%d:%s -m -w 1\n", floating, port, host, port)
		}
	}
	return s.String()
}

// httpMonitor takes the options of mon's http.monitor, which needs Perl. Of busybox alone,
// it costs an emulated machine a quarter of what bash does.
const httpMonitor = `#!/bin/sh
while getopts p:u: o; do case $o in p) port=$OPTARG;; u) path=$OPTARG;; esac; done
shift $((OPTIND - 1))
failed=
for host; do timeout 5 wget -q -O /dev/null "http://$host:$port$path" 2>/dev/null || failed="$failed $host"; done
echo $failed
[ ! "$failed" ]
`

// monFiles are listings 7 to 9, mon.cf and its alerts, and the monitor.
func monFiles(t *testing.T) map[string]string {
	const dir = "/usr/lib64/mon/"
	// Two directives of the first watch stand on one line of the print.
	conf := strings.Replace(listing(t, 7), "-hupalert", "-h\n             upalert", 1)
	up, down := listing(t, 8), listing(t, 9)
	if conf == "" {
		conf = "alertdir = " + dir + "alert.d\nmondir = " + dir + "mon.d\n\n"
		for name, host := range realServers {
			conf += fmt.Sprintf("hostgroup %s 192.168.71.%d\n\nwatch %s\n service http\n  interval 6s\n  monitor http.monitor -p 80 -u /index.html\n  period wd {Mon-Sun}\n"+
				"   alert dowem.down.alert -h\n   upalert dowem.up.alert -h\n   alertafter 1\n\n", name, host, name)
		}
		const script = "#!/bin/bash\nwhile [ $1 != -h ]; do shift; done\nfor p in http https; do /sbin/ipvsadm %s -t 192.168.71.205:$p -r $2%s; done\n"
		up, down = fmt.Sprintf(script, "-a", ":$p -m -w 1"), fmt.Sprintf(script, "-d", "")
	}
	return map[string]string{"/etc/mon/mon.cf": conf, dir + "alert.d/dowem.up.alert": up, dir + "alert.d/dowem.down.alert": down, dir + "mon.d/http.monitor": httpMonitor}
}

// farm is the article's network: three directors, six real servers, and a client
// beyond the router.
type farm struct {
	*site
	deadtime time.Duration
	serving  map[string]*lab.Process
}

func newFarm(t *testing.T) *farm {
	f := &farm{site: newSite(t, "public", "heartbeat"), serving: map[string]*lab.Process{}}
	hosts := "127.0.0.1 localhost\n192.168.71.1 litrout71_vip\n"
	for i, name := range directors {
		hosts += fmt.Sprintf("192.168.71.%d %s\n", 201+i, name)
	}
	var wg sync.WaitGroup
	specs := make([]vm.Spec, len(directors))
	for i, name := range directors {
		specs[i] = vm.Spec{Name: name, Disk: 32, Memory: 256, Modules: []string{"ip_vs"}, Programs: []string{"bash"}, Loadable: []string{"ip_vs_*", "nf_tables*", "nft_*"},
			Texts: map[string]string{"/etc/hosts": hosts, "/etc/ha.d/authkeys": authkeys, "/etc/ha.d/HA_CONFIG.sh": haConfig(t)},
			Links: []lab.Link{link("eth0", "public", fmt.Sprintf("192.168.71.%d/24", 201+i)), link("eth1", "heartbeat", fmt.Sprintf("192.168.68.%d/24", 201+i))}}
		maps.Copy(specs[i].Texts, monFiles(t))
		f.addIPVSAdm(&specs[i])
	}
	for _, spec := range specs {
		wg.Go(func() { f.machine(spec) })
	}
	for name, host := range realServers {
		n := f.node(name, link("eth0", "public", fmt.Sprintf("192.168.71.%d/24", host)))
		f.write(name, "/var/lib/www/index.html", name+"\n")
		f.ok(name, "ip", "route", "add", "default", "via", floating.String())
		f.serve(n)
	}
	f.node("client", link("eth0", "public", "10.9.0.2/24"))
	f.ok("client", "ip", "route", "add", "default", "via", "10.9.0.1")
	f.node("litrout71", link("eth0", "public", "192.168.71.1/24"))
	f.ok("litrout71", "sh", "-ec", "ip address add 10.9.0.1/24 dev eth0; echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects")
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
	f.deadtime = f.site.deadtime()
	t.Logf("booted in %v: deadtime %v", f.slow.Round(time.Second), f.deadtime)
	for _, name := range directors {
		f.write(name, "/etc/ha.d/ha.cf", f.hacf())
	}
	f.ready(directors...)
	return f
}

// ready gives directors that have booted their way out and the article's table, side by
// side.
func (f *farm) ready(names ...string) {
	f.t.Helper()
	var all []*vm.Process
	for _, name := range names {
		p, err := f.machines[name].Start("sh", "-ec", "ip route add default via 192.168.71.1; /etc/ha.d/HA_CONFIG.sh")
		if err != nil {
			f.t.Fatal(err)
		}
		all = append(all, p)
	}
	for i, p := range all {
		if code, err := p.Wait(f.patience()); err != nil || code != 0 {
			b, _ := os.ReadFile(p.Log)
			f.t.Fatalf("%s: HA_CONFIG.sh ends with %d, %v:\n%s", names[i], code, err, b)
		}
	}
}

// returns powers directors on again and starts their daemons.
func (f *farm) returns(names ...string) {
	f.t.Helper()
	var boots sync.WaitGroup
	for _, name := range names {
		ctx := f.patience()
		boots.Go(func() {
			if err := f.machines[name].Boot(ctx); err != nil {
				f.t.Error(err)
			}
		})
	}
	boots.Wait()
	if f.t.Failed() {
		f.t.FailNow()
	}
	f.ready(names...)
	for _, name := range names {
		f.start(name)
	}
}

// addIPVSAdm gives a machine ipvsadm: ours where the program has it, else Debian's.
func (f *farm) addIPVSAdm(spec *vm.Spec) {
	if _, commands := program(f.t); slices.Contains(commands, "ipvsadm") {
		spec.Symlinks = map[string]string{"/usr/sbin/ipvsadm": "/lab/bin/quorate"}
		return
	}
	spec.Packages = []string{"ipvsadm", "libnl-3-200", "libnl-genl-3-200", "libpopt0"}
}

// hacf is the ha.cf of the article with timers that these machines keep.
func (f *farm) hacf() string {
	ms := f.deadtime.Milliseconds()
	return fmt.Sprintf(`use_logd on
logfacility daemon
node litsha22
node litsha23
node litsha21
keepalive %dms
warntime %dms
deadtime %dms
initdead %dms
ucast eth1 192.168.68.201
ucast eth1 192.168.68.202
ucast eth1 192.168.68.203
respawn hacluster /usr/lib/heartbeat/pingd -m 100 -d 1s
ping litrout71_vip
crm yes
`, ms/10, ms/2, ms, ms+1000)
}

// serve starts the web server of a real server.
func (f *farm) serve(n *lab.Node) {
	f.t.Helper()
	p, err := n.Start("busybox", "httpd", "-f", "-p", "80", "-h", "/var/lib/www")
	if err != nil {
		f.t.Fatal(err)
	}
	f.serving[n.Name()] = p
}

// pages asks the floating address n times and returns the names that answer, sorted,
// and how many requests nobody answered.
func (f *farm) pages(n int) (names []string, failed int) {
	f.t.Helper()
	out, _ := f.run("client", "sh", "-c", fmt.Sprintf("for i in $(seq %d); do curl -s -m 3 http://%s/ || echo; done", n, floating))
	for line := range strings.Lines(out) {
		if line = strings.TrimSpace(line); line == "" {
			failed++
		} else {
			names = append(names, line)
		}
	}
	slices.Sort(names)
	return names, failed
}

// answered waits until each of the servers named answers one of as many requests.
func (f *farm) answered(names ...string) {
	f.t.Helper()
	slices.Sort(names)
	f.until(fmt.Sprintf("answers of %v", names), func() (bool, string) {
		got, failed := f.pages(len(names))
		return failed == 0 && slices.Equal(got, names), fmt.Sprintf("%v, %d without an answer", got, failed)
	})
}

// outage waits until a request succeeds again and returns how long after since. A new request
// begins every tenth of a second, as one whose first packet was lost takes a second more. What
// counts is the time of the file that the first one makes.
func (f *farm) outage(since time.Time) time.Duration {
	f.t.Helper()
	out := f.ok("client", "sh", "-c", `over=$(mktemp -u)
while [ ! -e "$over" ]; do
	(curl -s -m 5 -o /dev/null "$0" && : >>"$over") &
	sleep 0.1
done
stat -c %.Y "$over"
rm "$over"`, "http://"+floating.String()+"/")
	at, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
	if err != nil {
		f.t.Fatal(err)
	}
	return time.UnixMicro(int64(at * 1e6)).Sub(since).Round(10 * time.Millisecond)
}
