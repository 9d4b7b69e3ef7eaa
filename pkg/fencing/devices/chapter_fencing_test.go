package devices

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// manual is one sentence of the chapter as a configuration and what follows from it.
// The nodes are n1 (rack=a), n2 and n3.
type manual struct {
	// says is the option or rule, with what the manual states of it.
	says string
	// options are cluster options, and a and b the parameters of the devices "a" and "b",
	// each "name=value", separated by " | "; a device without any is left out, "-" is
	// one without parameters, and "meta:name=value" a meta attribute.
	options, a, b string
	// levels are the attributes of fencing levels, separated by " | ".
	levels string
	// node is the node to be fenced, n1 when empty.
	node string
	// want is the plan as shown writes it.
	want string
	// problem is a piece of a sentence on what is wrong; "" means that nothing is.
	problem string
}

// TestChapterFencing follows Pacemaker Explained, "Fencing": special meta-attributes
// and instance attributes of fence devices, the default check type, timeouts,
// topologies and the remapping of reboots; and the options about fencing of
// "Cluster-Wide Configuration".
func TestChapterFencing(t *testing.T) {
	const mine, both = "pcmk_host_list=n1", "pcmk_host_list=n1,n2"
	for _, m := range []manual{
		{says: "pcmk_host_list names the nodes of a device", a: "pcmk_host_list=n1 n3;n4", b: "pcmk_host_list=n2", want: "a(n1) reboot/1m0s/2"},
		{says: "pcmk_host_list: names are of any case", a: "pcmk_host_list=N1", want: "a(n1) reboot/1m0s/2"},
		{says: "pcmk_host_map gives the port of a node", a: "pcmk_host_map=n1:1;n2:2,3", node: "n2", want: "a(2,3) reboot/1m0s/2"},
		{says: "pcmk_host_map: a backslash keeps a blank in a port", a: `pcmk_host_map=n1:my\ port;n2:2`, want: "a(my port) reboot/1m0s/2"},
		{says: "pcmk_host_map that cannot be read", a: "pcmk_host_map=n1;n2:2", problem: `the pcmk_host_map of the fence device a cannot be read at "n1"`},
		{says: "pcmk_host_check=static-list needs a list or a map", a: "pcmk_host_check=static-list", problem: "neither pcmk_host_list nor pcmk_host_map is set"},
		{says: "pcmk_host_check=dynamic-list asks the device, whatever the list says", a: "pcmk_host_check=dynamic-list | pcmk_host_list=n2", want: "a(n1)? reboot/1m0s/2"},
		{says: "pcmk_host_check=status asks the device by the name of the map", a: "pcmk_host_check=status | pcmk_host_map=n1:7", want: "a(7)? reboot/1m0s/2"},
		{says: "pcmk_host_check=none: the device can fence any node", a: "pcmk_host_check=none", node: "n3", want: "a(n3) reboot/1m0s/2"},
		{says: "pcmk_host_check with another value", a: "pcmk_host_check=maybe", want: "a(n1)? reboot/1m0s/2", problem: `is "maybe"; write static-list`},
		{says: "default check type: without list and map it depends on the agent", a: "-", want: "a(n1)? reboot/1m0s/2"},
		{says: "pcmk_host_argument names the parameter for the node", a: mine + " | pcmk_host_argument=slot", want: "a(slot=n1) reboot/1m0s/2"},
		{says: "pcmk_delay_base delays the device", a: mine + " | pcmk_delay_base=5s", want: "a(n1) +5s-5s reboot/1m0s/2"},
		{says: "pcmk_delay_base with a value for each node", a: both + " | pcmk_delay_base=n1:0s;n2:5s", node: "n2", want: "a(n2) +5s-5s reboot/1m0s/2"},
		{says: "pcmk_delay_base for a node that is none", a: mine + " | pcmk_delay_base=n1:1s;n9:5s", want: "a(n1) +1s-1s reboot/1m0s/2", problem: "names n9, which is no node"},
		{says: "pcmk_delay_max bounds a random delay", a: mine + " | pcmk_delay_base=2s | pcmk_delay_max=8s", want: "a(n1) +2s-8s reboot/1m0s/2"},
		{says: "pcmk_delay_max bounds pcmk_delay_base too", a: mine + " | pcmk_delay_base=9s | pcmk_delay_max=8s", want: "a(n1) +8s-8s reboot/1m0s/2", problem: "longer than its pcmk_delay_max"},
		{says: "pcmk_action_limit needs concurrent-fencing", a: mine + " | pcmk_action_limit=4", want: "a(n1) reboot/1m0s/2"},
		{says: "pcmk_action_limit with concurrent-fencing=true", options: "concurrent-fencing=true", a: mine + " | pcmk_action_limit=-1", want: "a(n1) reboot/1m0s/2 x-1"},
		{says: "pcmk_reboot_action, _timeout and _retries", a: mine + " | pcmk_reboot_action=cycle | pcmk_reboot_timeout=90s | pcmk_reboot_retries=5", want: "a(n1) cycle/1m30s/5"},
		{says: "pcmk_reboot_retries that is no number", a: mine + " | pcmk_reboot_retries=often", want: "a(n1) reboot/1m0s/2", problem: "it counts as 2"},
		{says: "pcmk_off_action, _timeout and _retries hold for stonith-action=off", options: "stonith-action=off", a: mine + " | pcmk_off_action=cut | pcmk_off_timeout=10s | pcmk_off_retries=1", want: "a(n1) cut/10s/1"},
		{says: "stonith-timeout is the timeout of what has none of its own", options: "stonith-timeout=2min", a: mine, b: mine + " | pcmk_reboot_timeout=9s", want: "a(n1) reboot/2m0s/2, b(n1) reboot/9s/2"},
		{says: "stonith-timeout of a device is for its agent only", a: mine + " | stonith-timeout=5s", want: "a(n1) reboot/1m0s/2"},
		{says: "stonith-watchdog-timeout: a node without a device resets itself", options: "stonith-watchdog-timeout=10s | have-watchdog=true", a: "pcmk_host_list=n2", problem: "only its own watchdog would reset it"},
		{says: "stonith-watchdog-timeout without a watchdog", options: "stonith-watchdog-timeout=-1", a: mine, want: "a(n1) reboot/1m0s/2", problem: "the cluster has no watchdog"},
		{says: "stonith-max-attempts bounds the attempts in a row", options: "stonith-max-attempts=3", a: mine, want: "a(n1) reboot/1m0s/2, 3 times"},
		{says: "stonith-max-attempts that is no number above 0", options: "stonith-max-attempts=0", a: mine, want: "a(n1) reboot/1m0s/2", problem: `stonith-max-attempts is "0", not a number above 0: 10 counts`},
		{says: "provides=unfencing: the device must let the node in again", a: mine + " | meta:provides=unfencing", want: "a(n1) reboot/1m0s/2 unfences"},
		{says: "target-role=Stopped: no node can use the device", a: mine + " | meta:target-role=Stopped", problem: "no fence device can fence n1"},
		{says: "a node that no device knows", a: mine, node: "n2", problem: "no fence device can fence n2"},
		{says: "fencing-level: ascending by index", a: mine, b: mine, levels: `target="n1" index="2" devices="a" | target="n1" index="1" devices="b"`, want: "1: b(n1) reboot/1m0s/2, 2: a(n1) reboot/1m0s/2"},
		{says: "fencing-level: all its devices; reboot is off, then on, with the timeouts of these", a: mine, b: mine + " | pcmk_off_timeout=7s", levels: `target="n1" index="1" devices="a,b"`, want: "1: a(n1) off/1m0s/2 on/1m0s/2 & b(n1) off/7s/2 on/1m0s/2"},
		{says: "fencing-level target-pattern", a: both, levels: `target-pattern="^n[12]$" index="1" devices="a"`, want: "1: a(n1) reboot/1m0s/2"},
		{says: "fencing-level target-attribute and target-value", a: both, b: both, levels: `target-attribute="rack" target-value="a" index="1" devices="a" | target-attribute="rack" target-value="b" index="2" devices="b"`, want: "1: a(n1) reboot/1m0s/2"},
		{says: "fencing-level of another node does not count", a: mine, levels: `target="n2" index="1" devices="a"`, want: "a(n1) reboot/1m0s/2"},
		{says: "fencing-level with an index beyond 9", a: mine, levels: `target="n1" index="10" devices="a"`, want: "a(n1) reboot/1m0s/2", problem: "write 1 to 9"},
		{says: "fencing-level with a device that does not exist", a: mine, levels: `target="n1" index="1" devices="z" | target="n1" index="2" devices="a"`, want: "2: a(n1) reboot/1m0s/2", problem: "its device z does not exist"},
		{says: "fencing-level with a device that does not know the node", a: "pcmk_host_list=n2", levels: `target="n1" index="1" devices="a"`, problem: "its device a does not know n1"},
		{says: "fencing-level: one index twice", a: mine, b: mine, levels: `target="n1" index="1" devices="a" | target-pattern="n" index="1" devices="b"`, want: "1: a(n1) reboot/1m0s/2, 1: b(n1) reboot/1m0s/2", problem: "both have the index 1"},
	} {
		c := m.config(t)
		if m.node == "" {
			m.node = "n1"
		}
		p := c.Plan(m.node)
		if got := shown(p); got != m.want {
			t.Errorf("%s:\n got %s\nwant %s", m.says, got, m.want)
		}
		problems := strings.Join(append(p.Problems, c.Problems...), "\n")
		if m.problem == "" && problems != "" || !strings.Contains(problems, m.problem) {
			t.Errorf("%s: problems %q, want %q", m.says, problems, m.problem)
		}
	}
}

// TestChapterFencingActions follows Pacemaker Explained, "Fencing": how a device is
// asked for each of its actions.
func TestChapterFencingActions(t *testing.T) {
	for name, own := range map[string]string{
		"reboot":  "pcmk_reboot_action=x | pcmk_reboot_timeout=3s | pcmk_reboot_retries=4",
		"off":     "pcmk_off_action=x | pcmk_off_timeout=3s | pcmk_off_retries=4",
		"on":      "pcmk_on_action=x | pcmk_on_timeout=3s | pcmk_on_retries=4",
		"list":    "pcmk_list_action=x | pcmk_list_timeout=3s | pcmk_list_retries=4",
		"monitor": "pcmk_monitor_action=x | pcmk_monitor_timeout=3s | pcmk_monitor_retries=4",
		"status":  "pcmk_status_action=x | pcmk_status_timeout=3s | pcmk_status_retries=4",
	} {
		m := manual{a: own, b: "-"}
		c := m.config(t)
		if got, want := c.Device("a").Action(name), (Action{"x", 3 * time.Second, 4}); got != want {
			t.Errorf("pcmk_%s_*: %v, want %v", name, got, want)
		}
		if got, want := c.Device("b").Action(name), (Action{name, time.Minute, 2}); got != want {
			t.Errorf("without pcmk_%s_*: %v, want %v", name, got, want)
		}
	}
}

func (m *manual) config(t *testing.T) *Config {
	t.Helper()
	set := func(tag, id, list, prefix string) string {
		s := fmt.Sprintf("<%s id=%q>", tag, id)
		for i, p := range strings.Split(list, " | ") {
			if n, v, ok := strings.Cut(p, "="); ok && strings.HasPrefix(n, "meta:") == (prefix != "") {
				s += fmt.Sprintf(`<nvpair id="%s-%d" name="%s" value="%s"/>`, id, i, strings.TrimPrefix(n, prefix), v)
			}
		}
		return s + "</" + tag + ">"
	}
	doc := `<cib><configuration><crm_config>` + set("cluster_property_set", "o", m.options, "") +
		`</crm_config><nodes><node id="1" uname="n1"><instance_attributes id="n1-a"><nvpair id="n1-r" name="rack" value="a"/></instance_attributes></node><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>`
	for i, params := range []string{m.a, m.b} {
		if id := string(rune('a' + i)); params != "" {
			doc += `<primitive id="` + id + `" class="stonith" type="fence_x">` + set("meta_attributes", id+"-m", params, "meta:") + set("instance_attributes", id+"-i", params, "") + `</primitive>`
		}
	}
	doc += "</resources><constraints/><fencing-topology>"
	for i, l := range strings.Split(m.levels, " | ") {
		if l != "" {
			doc += fmt.Sprintf(`<fencing-level id="l%d" %s/>`, i, l)
		}
	}
	root, err := cib.Parse([]byte(doc+"</fencing-topology></configuration><status/></cib>"), m.says)
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Unix(1700000000, 0), pengine.Options{StatusOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return Read(root, res)
}

// shown writes a plan as "INDEX: DEVICE(PORT) +DELAY COMMAND/TIMEOUT/TRIES", with a ?
// where only the device could say, & between the devices of a step, commas between
// steps, and what is not the rule at the end.
func shown(p *Plan) string {
	var steps []string
	for _, s := range p.Steps {
		var uses []string
		for _, u := range s.Uses {
			port := u.Port
			if u.Argument != "" {
				port = u.Argument + "=" + port
			}
			x := u.Device + "(" + port + ")"
			if u.Reach == Unknown {
				x += "?"
			}
			if u.Most > 0 {
				x += fmt.Sprintf(" +%s-%s", u.Least, u.Most)
			}
			for _, a := range u.Actions {
				x += fmt.Sprintf(" %s/%s/%d", a.Command, a.Timeout, a.Tries)
			}
			if u.Parallel != 1 {
				x += fmt.Sprintf(" x%d", u.Parallel)
			}
			if u.Unfences {
				x += " unfences"
			}
			uses = append(uses, x)
		}
		x := strings.Join(uses, " & ")
		if s.Index > 0 {
			x = fmt.Sprintf("%d: %s", s.Index, x)
		}
		steps = append(steps, x)
	}
	if p.Attempts != 10 {
		steps = append(steps, fmt.Sprintf("%d times", p.Attempts))
	}
	return strings.Join(steps, ", ")
}
