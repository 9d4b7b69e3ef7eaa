package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// referenceHaCf is read by both programs.
const referenceHaCf = `logfile /var/log/ha-log
keepalive 500ms
warntime 2500ms
deadtime 5
initdead 10
bcast eth1
serial /dev/ttyS0
auto_failback on
node slave5
node slave6
`

// heartbeat3 is Debian's package: where its programs lie, and what makes a node ready for
// them.
const (
	heartbeat3 = "/usr/libexec/heartbeat/heartbeat"
	readyFor3  = `cp -a /lab/etc/ha.d/harc /lab/etc/ha.d/shellfuncs /lab/etc/ha.d/rc.d /lab/etc/ha.d/resource.d /etc/ha.d/
mkdir -p /var/lib/heartbeat/cores/root /run/heartbeat/ccm /run/heartbeat/crm /run/heartbeat/rsctmp /run/resource-agents
chown hacluster:haclient /run/heartbeat/ccm /run/heartbeat/crm`
)

// side is one of the two programs on a pair of nodes.
type side struct {
	*v1Pair
	daemon, status string // programs
	tools          string // the folder of hb_standby and the like
	ready          string
	said           []string // what commands answered
	took           map[string]time.Duration
	logs           map[string][]string
}

func newSide(t *testing.T, theirs bool) *side {
	p := newV1Pair(t, [2]string{slave5, slave6}, "192.168.10", referenceHaCf, "slave6 192.168.10.51 httpd\nslave5 192.168.10.52 mark::a\n",
		map[string]string{"/etc/init.d/httpd": scriptNamed("httpd"), "/etc/init.d/mark": markScript})
	s := &side{v1Pair: p, daemon: "heartbeat", status: "cl_status", took: map[string]time.Duration{}, logs: map[string][]string{}, ready: "cp -a /lab/etc/ha.d/rc.d /etc/ha.d/"}
	if theirs {
		s.daemon, s.status, s.tools, s.ready = heartbeat3, "/usr/bin/cl_status", "/usr/share/heartbeat/", readyFor3
	}
	return s
}

// begin starts the daemon of a node.
func (s *side) begin(name string) {
	s.t.Helper()
	s.ok(name, "sh", "-ec", ":\n"+s.ready)
	s.ok(name, s.daemon)
}

// ask notes what commands answer, which are executed at one time: Heartbeat's wait for
// half a second each. The process of a daemon is left out.
func (s *side) ask(name string, commands ...[]string) {
	s.t.Helper()
	var line strings.Builder
	for i, argv := range commands {
		fmt.Fprintf(&line, "{ %s > /var/log/said.%d; echo \"($?)\" >> /var/log/said.%d; } 2> /dev/null &\n", strings.Join(argv, " "), i, i)
	}
	s.sh(name, line.String()+"wait")
	for i, argv := range commands {
		out := regexp.MustCompile(`pid \d+`).ReplaceAllString(s.ok(name, "cat", fmt.Sprintf("/var/log/said.%d", i)), "pid N")
		words := strings.Fields(out)
		if strings.HasPrefix(argv[1], "list") {
			slices.Sort(words)
		}
		s.said = append(s.said, fmt.Sprintf("%s# %s: %s", name, strings.Join(argv[1:], " "), strings.Join(words, " ")))
	}
}

// moved notes how long it takes until the addresses are where they belong, and the nodes
// at rest.
func (s *side) moved(step, to51, to52 string) {
	s.t.Helper()
	begun := time.Now()
	s.until(step, func() (bool, string) {
		a, b := s.lab.Sample(first51), s.lab.Sample(second52)
		return slices.Equal(a, []string{to51}) && slices.Equal(b, []string{to52}), fmt.Sprint(a, b)
	})
	s.took[step] = time.Since(begun)
	want := map[string]string{slave5: "none", slave6: "none"}
	want[to51], want[to52] = "local", "local"
	if to51 == to52 {
		want[to51] = "all"
	}
	for name, word := range want {
		if s.nodes[name].Up() && s.run(name, s.status, "hbstatus").code == 0 {
			s.until(step+": "+name+" holds "+word, func() (bool, string) {
				r := s.run(name, s.status, "rscstatus")
				return r.out == word+"\n", r.String()
			})
		}
	}
}

// questions are asked of cl_status while both run.
var questions = []string{"hbstatus", "hbstatus -m", "rscstatus", "rscstatus -m", "listnodes", "listnodes -n", "nodestatus slave5", "nodestatus -m slave6", "nodetype slave6",
	"nodetype -m slave6", "nodeweight slave5", "nodeweight -m slave5", "nodesite -m slave5", "listhblinks slave5", "listhblinks slave6", "hblinkstatus slave5 eth1", "hblinkstatus -m slave6 eth1",
	"hblinkstatus slave6 eth7", "nodestatus nobody", "listhblinks nobody", "nonsense", "hbparameter -p keepalive", "hbparameter -p deadtime", "hbparameter -p deadping",
	"hbparameter -p udpport", "hbparameter -p baud", "hbparameter -p hopfudge", "hbparameter -p cluster", "hbparameter -p auto_failback", "hbparameter -p watchdog", "hbparameter -m -p initdead"}

// startedSide returns a side with both daemons started. Heartbeat now and then loses the message by which its
// scripts ask for an address, and never takes that; it then gets new nodes.
func startedSide(t *testing.T, theirs bool) *side {
	for try := 1; ; try++ {
		s, lost := newSide(t, theirs), false
		s.begin(slave5)
		s.begin(slave6)
		begun := time.Now()
		s.until("both addresses are taken", func() (bool, string) {
			taken := len(s.lab.Sample(first51)) > 0 && len(s.lab.Sample(second52)) > 0
			lost = !taken && try < 3 && slices.ContainsFunc(s.names[:], func(name string) bool {
				return s.run(name, "grep", "-q", "Message with zero fields", "/var/log/ha-log").code == 0
			})
			return taken || lost, ""
		})
		if !lost {
			s.moved("both start", slave6, slave5)
			s.took["both start"] = time.Since(begun)
			return s
		}
	}
}

// play is what happens on both sides after the start: a death and a return, and with all also
// what an administrator commands.
func (s *side) play(all bool) {
	commands := [][]string{{s.daemon, "-s"}}
	for _, q := range questions {
		commands = append(commands, append([]string{s.status}, strings.Fields(q)...))
	}
	s.ask(slave6, commands...)
	if all {
		s.ok(slave6, s.tools+"hb_standby")
		s.moved("hb_standby", slave5, slave5)
		s.said = append(s.said, fmt.Sprint("exit code of hb_standby nonsense: ", s.run(slave6, s.tools+"hb_standby", "nonsense").code))
		s.ok(slave6, s.tools+"hb_takeover", "local")
		s.moved("hb_takeover local", slave6, slave5)
	}
	if err := s.nodes[slave6].Crash(); err != nil {
		s.t.Fatal(err)
	}
	s.moved("the owner dies", slave5, slave5)
	// A link is dead when no frame came for deadtime, a node when no beat did: that may
	// be a moment sooner, and others may take over before the link is called dead.
	for _, link := range []string{"eth1", "/dev/ttyS0"} {
		s.until(link+" is dead", func() (bool, string) {
			r := s.run(slave5, s.status, "hblinkstatus", slave6, link)
			return r.out == "dead\n" && r.code == 1, r.String()
		})
	}
	s.ask(slave5, []string{s.status, "nodestatus", slave6})
	if err := s.nodes[slave6].Boot(); err != nil {
		s.t.Fatal(err)
	}
	s.begin(slave6)
	s.moved("it is back, auto_failback on", slave6, slave5)
	// The addresses move before the peer is told, and the logs are compared.
	s.says(slave5, []string{"cat", "/var/log/ha-log"}, "Other node completed standby takeover of foreign resources")
	if all {
		begun := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), 3*patience)
		defer cancel()
		if r, err := s.nodes[slave6].Exec(ctx, s.daemon, "-k"); err != nil || r.Code != 0 {
			s.t.Fatalf("%v %+v", err, r)
		}
		s.moved("it is stopped", slave5, slave5)
		s.took["it is stopped"] = time.Since(begun)
		s.ask(slave6, []string{s.status, "hbstatus"}, []string{s.daemon, "-k"})
	}
	for _, name := range s.names {
		s.logs[name] = s.lines(name)
	}
}

var logShapes = regexp.MustCompile(`^(?:\w+ +\d+ [\d:]+ \S+ (\w+): \[\d+\]:|[\d/]+_[\d:]+ +([\w-]+)\(\w+\)\[\d+\]:|(\w+)\[\d+\]: [\d/]+_[\d:]+) +(.*)`)

// lines returns what a log says, without times and processes.
func (s *side) lines(name string) (out []string) {
	for line := range strings.Lines(s.ok(name, "cat", "/var/log/ha-log")) {
		if m := logShapes.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			text := strings.Join(strings.Fields(m[4]), " ")
			text = regexp.MustCompile(` \(\d+\)$`).ReplaceAllString(strings.ReplaceAll(text, "ha.d//", "ha.d/"), " (PID)")
			out = append(out, m[1]+m[2]+m[3]+" "+text)
		}
	}
	return out
}

// otherwise are lines of Heartbeat 3.0.6 that are not logged here, and why.
var otherwise = []struct{ lines, why string }{
	{`Core dumps could|core_pattern|core_uses_pid|Pacemaker support|heartbeat: version|\*\*\*\*|Starting heartbeat 3|Logging daemon is disabled`, "of its version and build"},
	{`[Ii]nitial dead time|It should be >= deadtime`, "one warning here, with file and line"},
	{`[Gg]eneration|No uuid found|Creating FIFO|glib: |Gmain_timeout|Late heartbeat|took too long|heartbeat (WARN|ERROR)|Cancelling pending`, "of its inside, or of a busy machine"},
	{`killing HB|Core process`, "one process here"},
	{`Local status now set to: 'up'|Comm_now_up|Link (slave5|slave6):\S+ up|local resource transition completed|acquisition completed\. \(none\)`, "a node is active at once; its own links are no news"},
	{`ip-request-resp|hb_takeover hb_takeover|hb_standby Going standby`, "handlers that call one another; the daemon does their work"},
	{`lost packet|No pkts missing|failed authentication`, "told by quorate links"},
	{`No STONITH device|Shared disks are not protected`, "leases and guard protect them: crm_mon says whether exclusion is guaranteed"},
	{`nice_failback: foreign|heartbeat info: mach_down takeover complete\.$`, "said once, with the node"},
	{`acquire local HA|local HA resource acquisition|acquisition done \[foreign\]|(Releasing resource group: slave5|Running) .*(192\.168\.10\.52|mark)`, "it starts and stops also what it has, or has not; here only what moves"},
}

// TestDebiansHeartbeat plays the same on Debian's Heartbeat 3.0.6 and on this program:
// answers and lines of log are the same, but for what is named. Heartbeat's scripts
// start a hundred processes for each address, so a short run leaves some steps out.
func TestDebiansHeartbeat(t *testing.T) {
	t.Parallel()
	all := os.Getenv("QUORATE_LONG") != ""
	if !all {
		t.Log("SKIPPED: hb_standby, hb_takeover and an orderly stop, for Debian's Heartbeat takes a minute or two for them; QUORATE_LONG=1 plays them too")
	}
	if _, err := os.Stat(heartbeat3); err != nil {
		t.Skip("SKIPPED: Debian's heartbeat is not installed (apt-get install heartbeat)")
	}
	var theirs, ours *side
	t.Run("both", func(t *testing.T) {
		t.Run("Heartbeat", func(t *testing.T) { t.Parallel(); theirs = startedSide(t, true); theirs.play(all) })
		t.Run("here", func(t *testing.T) { t.Parallel(); ours = startedSide(t, false); ours.play(all) })
	})
	if t.Failed() {
		return
	}
	for _, step := range slices.Sorted(maps.Keys(theirs.took)) {
		t.Logf("%-30s %6.2f s, Heartbeat %6.2f s", step, ours.took[step].Seconds(), theirs.took[step].Seconds())
	}
	for i, want := range theirs.said {
		if got := ours.said[i]; got != want {
			t.Errorf("answers differ:\n  Heartbeat: %s\n  here:      %s", want, got)
		}
	}
	known := func(line string) bool {
		for _, o := range otherwise {
			if regexp.MustCompile(o.lines).MatchString(line) {
				return true
			}
		}
		return false
	}
	for name, lines := range theirs.logs {
		slices.Sort(lines)
		for _, line := range slices.Compact(lines) {
			if !slices.Contains(ours.logs[name], line) && !known(line) {
				t.Errorf("%s does not log: %s", name, line)
			}
		}
	}
}
