package clusterfile

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// The lines that every ha.cf gets, unless the file's own lines decide the matter.
const (
	defaultLog, defaultStyle, defaultCRM = "logfacility daemon", "env logstyle=brief", "crm yes"
	// anyInterface stands for the interface that a file leaves open. No real name is that long.
	anyInterface = "whichever-interface"
)

// sourced is a line of ha.cf, and the line of the cluster file that it comes from, or 0.
type sourced struct {
	text string
	line int
}

func directiveOf(line string) string {
	line, _, _ = strings.Cut(line, "#")
	return append(strings.Fields(line), "")[0]
}

func isOneOf(directives ...string) func(string) bool {
	return func(line string) bool { return slices.Contains(directives, directiveOf(line)) }
}

var (
	isLog  = isOneOf("logfacility", "logfile", "debugfile", "use_logd")
	isCRM  = isOneOf("crm", "pacemaker")
	isLink = isOneOf("bcast", "udp", "ucast", "ucast6", "mcast", "mcast6", "serial")
)

func isStyle(line string) bool {
	return directiveOf(line) == "env" && strings.Contains(line, "logstyle=")
}

// meaning reads lines of ha.cf as far as they can be understood.
func meaning(lines ...string) *hacf.Config {
	conf, _, _ := hacf.Parse(strings.NewReader(strings.Join(lines, "\n")), "ha.cf")
	return cmp.Or(conf, new(hacf.Config))
}

// Voters returns the nodes and then the arbiter.
func (m Membership) Voters() []Member {
	if m.Arbiter == nil {
		return slices.Clone(m.Nodes)
	}
	return append(slices.Clone(m.Nodes), *m.Arbiter)
}

// HasLinks reports whether the further lines name a link. A node then needs no address.
func (m Membership) HasLinks() bool { return slices.ContainsFunc(m.Directives, isLink) }

// interfaces has one name for all addresses, or one for each address of a node.
func (m Membership) interfaces() []string {
	if m.Interface == "" {
		return nil
	}
	return text(m.Interface).names()
}

// GivenTimers returns the timers that the file names.
func (m Membership) GivenTimers() adminapi.Timers {
	out := adminapi.Timers{}
	for _, p := range m.Timers {
		out[p.Name], _ = hacf.Time(p.Value)
	}
	return out
}

// firstTimers are those of a new cluster: the file's, and for the others values that fit them.
func (m Membership) firstTimers() adminapi.Timers {
	given := m.GivenTimers()
	dead := cmp.Or(given["deadtime"], min(max(10*time.Second, 5*given["keepalive"]), cmp.Or(given["initdead"], 1<<62)))
	keep := cmp.Or(given["keepalive"], min(time.Second, (dead/5).Round(time.Millisecond)))
	warn := max(dead*2/5, min(2*keep, (keep+dead)/2)).Round(time.Millisecond)
	t := adminapi.Timers{"keepalive": keep, "warntime": warn, "deadtime": dead, "initdead": max(time.Minute, dead)}
	if given["deadtime"] == 0 && given["keepalive"] == 0 { // who names these knows how long the machines may pause
		t["address_deadtime"] = hacf.NewAddressDeadtime
	}
	maps.Copy(t, given)
	return t
}

func ucastLine(iface, address string) string {
	return adminapi.LinkLine(hacf.Medium{Kind: hacf.Ucast, Iface: iface, Address: address})
}

// lines returns ha.cf. interfaceOf decides where the file names no interface.
func (m Membership) lines(interfaceOf func(address string) string) (out []sourced) {
	add := func(line int, text string) { out = append(out, sourced{text, line}) }
	for _, n := range m.Nodes {
		add(n.Line, "node "+strings.ToLower(n.Name))
	}
	if a := m.Arbiter; a != nil {
		add(a.Line, "arbiter "+strings.ToLower(a.Name))
	}
	add(0, "")
	timers := m.firstTimers()
	for _, name := range adminapi.TimerNames {
		if _, has := timers[name]; has {
			add(cmp.Or(m.at["timers."+name], m.at["timers"]), name+" "+timers.Text(name))
		}
	}
	add(0, "")
	for i, line := range m.Directives { // before the links, which a udpport among them applies to
		add(m.directiveLine(i), line)
	}
	names := m.interfaces()
	for _, n := range m.Voters() {
		for i, address := range n.Addresses {
			if len(names) == 0 {
				add(n.Line, ucastLine(interfaceOf(address), address))
			} else {
				add(n.Line, ucastLine(names[min(i, len(names)-1)], address))
			}
		}
	}
	add(0, "")
	unless := func(said func(string) bool, line string) {
		if !slices.ContainsFunc(m.Directives, said) {
			add(0, line)
		}
	}
	unless(isLog, defaultLog)
	unless(isStyle, defaultStyle)
	unless(isCRM, defaultCRM)
	return out
}

func (m Membership) directiveLine(i int) int {
	if i < len(m.directiveLines) {
		return m.directiveLines[i]
	}
	return 0
}

// HACF returns the lines of a new cluster's ha.cf. interfaceOf decides where the file names no interface.
func (m Membership) HACF(interfaceOf func(address string) string) (out []string) {
	for _, l := range m.lines(interfaceOf) {
		out = append(out, l.text)
	}
	return out
}

func leftOpen(string) string { return anyInterface }
