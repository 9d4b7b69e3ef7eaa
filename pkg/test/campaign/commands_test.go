package campaign

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var benchRows = flag.String("rows", "", "a regular expression for the commands that BenchmarkLiveCommands times (default: all)")

// site is a cluster file with n primitives: groups around an address, jobs that run with them, and clones that others start after.
func site(n int) string {
	var b strings.Builder
	b.WriteString("fence: disable\ndefaults: {meta: {resource-stickiness: 1}}\nresources:\n")
	dummy := func(id, more string) {
		fmt.Fprintf(&b, "  %s: {agent: 'ocf:quorate:Dummy', op: {monitor.interval: 1h}%s}\n", id, more)
	}
	for i := range n / 5 {
		fmt.Fprintf(&b, "  ip%d: {agent: 'ocf:quorate:IPaddr', params: {ip: 10.71.%d.%d, cidr_netmask: 16, nic: eth0}, op: {monitor.interval: 1h}}\n", i, 2+i/250, 1+i%250)
		dummy(fmt.Sprint("fs", i), "")
		dummy(fmt.Sprint("app", i), "")
		fmt.Fprintf(&b, "  g%d: {members: [fs%[1]d, ip%[1]d, app%[1]d], prefer: %s=50}\n", i, nodeName(i%3))
		dummy(fmt.Sprint("job", i), fmt.Sprintf(", with: g%d, after: g%[1]d", i))
		if i%10 == 0 {
			dummy(fmt.Sprint("d", i), ", clone: true")
		} else {
			dummy(fmt.Sprint("d", i), fmt.Sprintf(", after: d%d-clone", i/10*10))
		}
	}
	return b.String()
}

// balancer is a cluster file with n virtual services of ten real servers each.
func balancer(n int) string {
	text := "fence: disable\nlvs:\n"
	for i := range n {
		text += fmt.Sprintf("  web%d:\n    address: 10.71.100.%d:80\n    check: none\n    real:\n", i, i+1)
		for j := range 10 {
			text += fmt.Sprintf("      - 10.71.200.%d\n", j+1)
		}
	}
	return text
}

// databases is a cluster file with n PostgreSQL databases.
func databases(n int) string {
	text := "fence: disable\npostgres:\n"
	for i := range n {
		text += fmt.Sprintf("  db%d: {address: 10.71.100.%d, port: %d, set: {shared_buffers: 8MB}}\n", i, i+1, 5500+i)
	}
	return text
}

// pacemakerRow reads a copy of the live CIB. It is what the other commands are compared with.
const pacemakerRow = "CIB_file=live.xml /usr/sbin/crm_mon -1"

// A row is a line of the shell, in which $N is the number of the trial.
var (
	commonRows = []string{
		pacemakerRow,
		"quorate export",
		"quorate apply cluster.yaml",
		"quorate status || test $? -le 2",
		"quorate doctor || test $? -le 2",
		"quorate events",
		"quorate cib log",
		"quorate backup backup$N",
		"quorate crm_mon -1",
		"quorate cibadmin -Q",
		"curl -sf http://127.0.0.1:9664/metrics",
	}
	siteRows = []string{
		"quorate resource set d1 --meta note=$N",
		"quorate resource set d1 --meta note=other --dry-run",
		"quorate resource set d1 --meta note=",
		"quorate cib plan changed.xml",
		"quorate why d1",
		"quorate resource show d1",
		"quorate node standby n02 --dry-run",
		"quorate resource add x ocf:quorate:Dummy",
		"quorate resource move x n02",
		"quorate resource remove x",
	}
	balancerRows = []string{
		"quorate lvs status",
		"quorate lvs drain web1 10.71.200.1",
		"quorate lvs enable web1 10.71.200.1",
		"quorate lvs add x 10.71.101.1:80 --real 10.71.200.1 --check none",
		"quorate lvs remove x",
	}
	databaseRows = []string{
		"quorate postgres status",
		"quorate postgres set db0 work_mem=1${N}MB",
		"quorate postgres switchover db0",
		"quorate postgres restart db0",
	}
)

// timing has the medians of a command's trials, in seconds. The CPU time is without that of the daemons.
type timing struct{ elapsed, cpu float64 }

// shell runs a line on a node, in the directory of the files.
func (l *live) shell(node, line string) string {
	l.b.Helper()
	out, err := l.Output(l.ctx, l.patience, node, "bash", "-c", "PATH=/lab/bin:$PATH; cd /var/lib; "+line)
	l.check(err)
	return out
}

// timeRows applies a file, and then runs the rows in turn, on a member that is not the DC.
func (l *live) timeRows(file string, rows []string) map[string]timing {
	const trials = 3
	_, node, _ := l.roles()
	l.check(l.Write(node, "/var/lib/cluster.yaml", file, 0o644))
	l.shell(node, "quorate apply --force --yes cluster.yaml && quorate cibadmin -Q >live.xml && sed 's/interval=\"1h\"/interval=\"2h\"/' live.xml >changed.xml")
	l.check(pause(l.ctx, 5*time.Second)) // for the readiness checks that follow a change
	elapsed, cpu := map[string][]float64{}, map[string][]float64{}
	for n := range trials {
		for _, row := range rows {
			var wall, user, system float64
			_, err := fmt.Sscan(l.shell(node, fmt.Sprintf("N=%d TIMEFORMAT='%%R %%U %%S'; { time { %s; } >out 2>&1; } 2>&1 || { cat out; exit 1; }", n, row)), &wall, &user, &system)
			l.check(err)
			elapsed[row], cpu[row] = append(elapsed[row], wall), append(cpu[row], user+system)
		}
	}
	out := map[string]timing{}
	for _, row := range rows {
		out[row] = timing{distributionOf(elapsed[row]).median, distributionOf(cpu[row]).median}
	}
	return out
}

// BenchmarkLiveCommands prints tables of what the commands take on clusters of several sizes, beside Pacemaker's
// crm_mon, and then compares the CPU time of the daemons for 5,000 resources with that of the baseline.
func BenchmarkLiveCommands(b *testing.B) {
	if _, err := os.Stat("/usr/sbin/crm_mon"); err != nil {
		b.Skip("Pacemaker's commands are not installed")
	}
	selected, err := regexp.Compile(*benchRows)
	if err != nil {
		b.Fatal(err)
	}
	s := largeSetting()
	s.resource, s.directives = false, s.directives+"metrics 127.0.0.1:9664\n"
	for _, shape := range []struct {
		name  string
		file  func(int) string
		sizes []int // the last is ten times the one before
		rows  []string
	}{
		{"resources", site, []int{20, 100, 1000}, siteRows},
		{"virtual services", balancer, []int{10, 100}, balancerRows},
		{"databases", databases, []int{1, 10}, databaseRows},
	} {
		rows := slices.DeleteFunc(slices.Concat(commonRows, shape.rows), func(row string) bool { return row != pacemakerRow && !selected.MatchString(row) })
		head := "| Command |"
		var columns []map[string]timing
		for _, n := range shape.sizes {
			onCluster(b, fmt.Sprint(shape.name, "/", n), *benchBinary, s, func(l *live) {
				columns, head = append(columns, l.timeRows(shape.file(n), rows)), head+fmt.Sprintf(" %d %s |", n, shape.name)
			})
		}
		if len(columns) == 0 {
			continue
		}
		fmt.Printf("\nElapsed time, and CPU time in parentheses:\n\n%s Time beside Pacemaker's | CPU for ten times the size |\n%s|\n", head, strings.Repeat("|---", len(columns)+3))
		large := columns[len(columns)-1]
		for _, row := range rows {
			command, _, _ := strings.Cut(row, " ||")
			fmt.Printf("| `%s` |", command)
			for _, c := range columns {
				fmt.Printf(" %.2f s (%.2f) |", c[row].elapsed, c[row].cpu)
			}
			growth := "-" // some sizes were not selected
			if len(columns) == len(shape.sizes) {
				growth = fmt.Sprintf("%.1f", large[row].cpu/columns[len(columns)-2][row].cpu)
			}
			fmt.Printf(" %.2f | %s |\n", large[row].elapsed/large[pacemakerRow].elapsed, growth)
		}
		fmt.Println()
	}
	b.Run("daemons", func(b *testing.B) {
		const n = 5000
		bothSides(b, largeSetting(), func(l *live) {
			_, second, third := l.roles()
			l.cost("load", n+1, func() { l.load(n) })
			l.cost("standby", n+1, func() { l.run(second, "crm_standby", "-N", third, "-v", "on") })
		})
	})
}
