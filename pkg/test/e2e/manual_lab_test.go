package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/manual"
)

// manualLab is three unconfigured machines on which the commands of the manual run as
// they are written, except that a lab has no systemd. A fourth machine, "outside", is
// the client and hosts the BMCs.
type manualLab struct {
	*cluster
	token string
	// bmc is the format of the addresses of the BMCs.
	bmc string
}

func newManualLab(t *testing.T, names ...string) *manualLab {
	t.Helper()
	needs(t, "/usr/sbin/fence_ipmilan", "/usr/bin/ipmitool", "/usr/bin/ipmi_sim", "/usr/bin/curl")
	t.Parallel()
	c := newLab(t, program(t), "public", "heartbeat")
	c.names, c.slow = names, 3
	for i, name := range append(names, "outside") {
		c.add(name, lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.0.2.%d/24", i+1)},
			lab.Link{Name: "eth1", Segment: "heartbeat", Addr: prefix("10.0.0.%d/24", i+1)})
	}
	return &manualLab{cluster: c}
}

// startBMCs simulates a BMC for each node. Each records how it was switched in /var/lib/NODE/switched.
func (m *manualLab) startBMCs(addresses, user, password string) {
	m.t.Helper()
	m.bmc = addresses
	for i, name := range m.names {
		addr, dir := fmt.Sprintf(addresses, i+1), "/var/lib/"+name
		m.ok(name, "ip", "route", "add", "default", "dev", "eth0")
		m.ok("outside", "ip", "address", "add", addr, "dev", "eth0")
		m.write("outside", dir+"/lan.conf", fmt.Sprintf("name %q\nset_working_mc 0x20\nstartlan 1\naddr %s 623\npriv_limit admin\nallowed_auths_admin md5\n"+
			"guid %032d\nendlan\nchassis_control \"./chassis\"\nuser 2 true %q %q admin 10 md5\n", name, addr, i+1, user, password), 0o644)
		m.write("outside", dir+"/bmc.emu", "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n", 0o644)
		m.write("outside", dir+"/chassis", "#!/bin/sh\ncase $1 in\nget) echo power:$(tail -c1 switched);;\nset) printf $3 >>switched;;\nesac\n", 0o755)
		m.write("outside", dir+"/switched", "1", 0o644)
		if _, err := m.nodes["outside"].Start("sh", "-c", "cd "+dir+"; exec ipmi_sim -n -c lan.conf -f bmc.emu -s ."); err != nil {
			m.t.Fatal(err)
		}
		m.eventuallyPrints("outside", "ss -uln", addr+":623")
	}
}

// installNginx configures nginx to answer by a directive. It returns the agent that stands in for its unit.
func (m *manualLab) installNginx(directive string, names ...string) string {
	m.t.Helper()
	needs(m.t, "/usr/sbin/nginx", "/usr/lib/ocf/resource.d/heartbeat/nginx")
	for _, name := range names {
		m.write(name, "/var/lib/nginx/nginx.conf", "user root;\npid /run/nginx.pid;\nerror_log /var/log/nginx/error.log;\nevents {}\nhttp { server {\nlisten 80;\n"+directive+"; } }\n", 0o644)
		m.ok(name, "mkdir", "/var/log/nginx")
	}
	// Unlike the unit, this agent stops in steps of a second. On a busy machine that outlasts the default deadline, which is a finding.
	return "ocf:heartbeat:nginx configfile=/var/lib/nginx/nginx.conf --meta release-timeout=30s"
}

var (
	// A line names its machines by a prompt or by a comment.
	linePlace = regexp.MustCompile(`^(\w+)# |# on ([\w ]+)`)
	joinToken = regexp.MustCompile(`(?m)^\s*(?:quorate join )?(\S{100,})$`)
	daemonUp  = regexp.MustCompile(`systemctl (start|enable --now) quorate`)
)

type manualBlock struct{ place, text string }

// blocks returns the indented blocks under a heading.
func (m *manualLab) blocks(file, heading string) (out []manualBlock) {
	m.t.Helper()
	blocks, err := manual.Blocks("../../../"+file, heading)
	if err != nil {
		m.t.Fatal(err)
	}
	for _, b := range blocks {
		out = append(out, manualBlock{b.Place, b.Text})
	}
	return out
}

// follow runs the commands under a heading, after the replacements old, new, ...
// A block after "On MACHINES:" is one script; others run line by line, by default on the first node.
func (m *manualLab) follow(file, heading string, replace ...string) {
	m.t.Helper()
	for _, b := range m.blocks(file, heading) {
		b.text = strings.NewReplacer(replace...).Replace(b.text)
		if b.place != "" {
			m.script(b.place, b.text)
			continue
		}
		for line := range strings.Lines(b.text) {
			switch at := linePlace.FindStringSubmatch(line); {
			case at != nil:
				m.script(at[1]+at[2], strings.TrimPrefix(line, at[0]))
			case strings.HasPrefix(line, "quorate fence add"):
				m.addDevices(line)
			default:
				m.script(m.names[0], line)
			}
		}
	}
}

// addDevices repeats for every node what the manual shows for the first.
func (m *manualLab) addDevices(line string) {
	m.t.Helper()
	for i, name := range m.names {
		// The simulator does not answer the question for its cipher suites.
		m.script(m.names[0], strings.NewReplacer(m.names[0], name, "bmc1", fmt.Sprint("bmc", i+1),
			fmt.Sprintf(m.bmc, 1), fmt.Sprintf(m.bmc, i+1), "lanplus=1", "lanplus=1 cipher=3").Replace(line))
	}
}

func (m *manualLab) script(place, text string) {
	m.t.Helper()
	names := strings.Split(place, " and ")
	if place == "every node" || place == "all three" {
		names = m.names
	}
	// What a user would paste or type.
	text = strings.NewReplacer("TOKEN", m.token, "# paste the token", "<<<"+m.token, "quorate secret set ", "<<<SECRET quorate secret set ").Replace(text)
	for _, name := range names {
		r := m.runWithin(3*patience, name, "bash", "-ec", "systemctl() { :; }\n"+text)
		// These two exit with 1 for a finding.
		reports := strings.HasPrefix(text, "quorate status") || strings.HasPrefix(text, "quorate doctor")
		if r.code != 0 && !(reports && r.code == 1) {
			m.t.Fatalf("must succeed: %v", r)
		}
		if token := joinToken.FindStringSubmatch(r.out); token != nil {
			m.token = token[1]
		}
		if strings.Contains(text, "systemctl disable --now quorate") {
			m.stop(name)
			m.formed(slices.Collect(maps.Keys(m.daemons))...)
		}
	}
	if daemonUp.MatchString(text) {
		m.start(names...)
		m.formed(m.names...)
	}
}
