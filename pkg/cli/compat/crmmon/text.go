package crmmon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/plain"
)

const timeForm = health.TimeForm

// Render returns the picture of the cluster as text. root is a whole document
// in today's dialect; anything missing in it is shown as unknown.
func Render(root *cib.Element, o Options) string {
	p := &printer{o: o, c: newCluster(root, o)}
	p.summary()
	if !o.Hide["nodes"] {
		p.nodeList()
	}
	switch {
	case o.Hide["resources"]:
	case !o.GroupByNode:
		p.resourceList()
	case o.Inactive:
		p.inactiveList()
	}
	if o.Attributes {
		p.attributes()
	}
	if o.Operations || o.Timing {
		p.operations(true)
	} else if o.Failcounts {
		p.operations(false)
	}
	if !o.Hide["failures"] {
		p.failures()
	}
	p.fencing()
	if o.Tickets {
		p.tickets()
	}
	if o.Bans {
		p.bans()
	}
	for _, s := range p.c.closing() {
		p.title(s.Title)
		for _, l := range s.Lines {
			p.item(1, l)
		}
	}
	return p.b.String()
}

type printer struct {
	o Options
	c *cluster
	b strings.Builder
	// blank is the length of a first list that has no resource: it counts as no section.
	blank int
}

// title starts a section, with an empty line before all but the first.
func (p *printer) title(s string) {
	if p.b.Len() > p.blank {
		p.b.WriteByte('\n')
	}
	p.b.WriteString(s + ":\n")
}

func (p *printer) item(depth int, text string) {
	p.b.WriteString(strings.Repeat("  ", depth) + "* " + plain.Text(strings.ReplaceAll(text, "\n", " ")) + "\n")
}

func (p *printer) itemf(depth int, format string, a ...any) {
	p.item(depth, fmt.Sprintf(format, a...))
}

func (p *printer) name(n pengine.Node) string {
	if p.o.Detail && n.Guest() {
		return n.Name() + "@" + n.Host()
	}
	if p.o.Detail && n.ID() != n.Name() {
		return n.Name() + " (" + n.ID() + ")"
	}
	return n.Name()
}

func (p *printer) summary() {
	c := p.c
	items := printer{o: p.o, c: c}
	items.summaryItems()
	if items.b.Len() > 0 {
		p.title("Cluster Summary")
		p.b.WriteString(items.b.String())
	}
	switch {
	case p.o.hides("maint-mode"):
	case c.flag("maintenance-mode", false):
		p.b.WriteString("\n              *** Resource management is DISABLED ***\n  The cluster will not attempt to start, stop or recover services\n")
	case c.flag("stop-all-resources", false):
		p.b.WriteString("\n    *** Resource management is DISABLED ***\n  The cluster will keep all resources stopped\n")
	}
}

func (p *printer) summaryItems() {
	c := p.c
	if !p.o.hides("stack") {
		p.item(1, "Stack: "+cmp.Or(c.Option("cluster-infrastructure"), "unknown"))
	}
	if dc := c.dc(); !dc.OK() {
		p.item(1, "Current DC: NONE") // nobody decides anything: that is always said
	} else if !p.o.hides("dc") {
		quorum := "WITHOUT"
		if boolOf(c.root.Get("have-quorum"), false) {
			quorum = "with"
		}
		mixed := ""
		if c.mixed() {
			mixed = "MIXED-VERSION "
		}
		p.itemf(1, "Current DC: %s (version %s) - %spartition %s quorum", p.name(dc), cmp.Or(c.Option("dc-version"), "unknown"), mixed, quorum)
	}
	if !p.o.hides("times") {
		p.itemf(1, "Last updated: %s", p.o.Now.Format(timeForm))
		change := c.root.Get("cib-last-written")
		for _, x := range [][2]string{{"by", "update-user"}, {"via", "update-client"}, {"on", "update-origin"}} {
			if v := c.root.Get(x[1]); v != "" {
				change += " " + x[0] + " " + v
			}
		}
		p.itemf(1, "Last change:  %s", change)
	}
	if !p.o.hides("counts") {
		p.itemf(1, "%d node%s configured", c.nodeCount(), plural(c.nodeCount()))
		p.item(1, c.instances())
	}
	if p.o.Settings {
		p.settings()
	}
}

// instances is the sentence about how many resources there are.
func (c *cluster) instances() string {
	total, disabled, blocked := c.Counts()
	var notes []string
	if disabled > 0 {
		notes = append(notes, fmt.Sprintf("%d DISABLED", disabled))
	}
	if blocked > 0 {
		notes = append(notes, fmt.Sprintf("%d BLOCKED from further action due to failure", blocked))
	}
	text := fmt.Sprintf("%d resource instance%s configured", total, plural(total))
	if len(notes) > 0 {
		text += " (" + strings.Join(notes, ", ") + ")"
	}
	return text
}

// settings shows the options that decide most.
func (p *printer) settings() {
	word := func(name string, def bool, yes, no string) string {
		if p.c.flag(name, def) {
			return yes
		}
		return no
	}
	p.item(1, word("stonith-enabled", true, "STONITH of failed nodes enabled", "STONITH of failed nodes disabled"))
	p.item(1, word("symmetric-cluster", true, "Cluster is symmetric", "Cluster is asymmetric"))
	policy := map[string]string{"freeze": "Freeze resources", "ignore": "Ignore", "demote": "Demote promotable resources and stop all other resources", "suicide": "Suicide"}
	p.item(1, "No quorum policy: "+cmp.Or(policy[p.c.QuorumPolicy()], "Stop ALL resources"))
}

func plural(n int) string {
	if n == 1 {
		return ""
	}
	return "s"
}

// kindWord is what stands before the word Node.
func kindWord(n pengine.Node) string {
	switch {
	case n.Guest():
		return "Guest"
	case n.Kind() == "remote":
		return "Remote"
	}
	return ""
}

// status is the state of a node in words.
func (p *printer) status(n pengine.Node) string {
	word := n.Status()
	if p.o.Detail && n.Online() && n.Kind() != "remote" {
		word += ", feature set " + cmp.Or(n.FeatureSet(), "<3.15.1")
	}
	return word
}

// nodeList prints nodes of the plain states together and all others alone.
func (p *printer) nodeList() {
	nodes := p.c.nodes()
	if len(nodes) == 0 {
		return
	}
	p.title("Node List")
	if p.o.GroupByNode {
		for _, n := range nodes {
			p.nodeWithResources(n)
		}
		return
	}
	lists := make(map[string][]string)
	for _, n := range nodes {
		word := p.status(n)
		switch {
		case p.o.Detail, word != "online" && word != "OFFLINE":
			p.itemf(1, "%sNode %s: %s", kindWord(n), p.name(n), word)
		default:
			key := kindWord(n) + map[string]string{"online": "Online", "OFFLINE": "OFFLINE"}[word]
			lists[key] = append(lists[key], n.Name())
		}
	}
	for _, k := range []string{"Online", "OFFLINE", "RemoteOnline", "RemoteOFFLINE", "GuestOnline"} {
		if len(lists[k]) > 0 {
			p.itemf(1, "%s: [ %s ]", k, strings.Join(lists[k], " "))
		}
	}
}

func (p *printer) nodeWithResources(n pengine.Node) {
	var lines []string
	counts := make(map[string]map[string]int) // by agent and node: what runs elsewhere too counts there as well
	for _, r := range n.Running() {
		if p.c.showsOnNode(r) && (!p.o.Brief || p.c.counted(r)) {
			lines = append(lines, p.c.LineOf(r, false))
			if counts[r.Agent()] == nil {
				counts[r.Agent()] = make(map[string]int)
			}
			for _, at := range r.Running() {
				if r.ActiveOn(at) {
					counts[r.Agent()][at.Name()]++
				}
			}
		}
	}
	if p.o.Brief {
		if len(counts) == 0 {
			return
		}
		lines = nil
		for _, a := range slices.Sorted(maps.Keys(counts)) {
			for _, at := range slices.Sorted(maps.Keys(counts[a])) {
				lines = append(lines, fmt.Sprintf("%d\t(%s):\tActive ", counts[a][at], a))
			}
		}
	}
	p.itemf(1, "%sNode %s: %s:", kindWord(n), p.name(n), p.status(n))
	p.item(2, "Resources:")
	for _, l := range lines {
		p.item(3, l)
	}
}

func (p *printer) resourceList() {
	heading, none := "Active Resources", "No active resources"
	if p.o.Inactive {
		heading, none = "Full List of Resources", "No resources"
	}
	p.list(heading, none, p.c.list())
}

// list prints a section of resources, or says that there is none.
func (p *printer) list(heading, none string, o pengine.ListOptions) {
	first := p.b.Len() == 0
	p.title(heading)
	if !p.c.ResourceList(&p.b, o) {
		p.item(1, none)
		if first {
			p.blank = p.b.Len()
		}
	}
}

func (p *printer) inactiveList() {
	o := p.c.list()
	o.OnlyInactive = true
	brief := o.Brief
	o.BriefGroups, o.Brief = brief, false
	p.list("Inactive Resources", "No inactive resources", o)
}

func (p *printer) failures() {
	list := p.c.failures()
	if len(list) == 0 {
		return
	}
	p.title("Failed Resource Actions")
	for _, f := range list {
		p.item(1, f.Sentence(p.o.Now.Location(), p.o.Detail))
	}
}

// tickets lists the tickets that this cluster knows.
func (p *printer) tickets() {
	titled := false
	for _, e := range p.c.tickets() {
		if !titled {
			titled = true
			p.title("Tickets")
		}
		state := "revoked"
		if boolOf(e.Get("granted"), false) {
			state = "granted"
		}
		if boolOf(e.Get("standby"), false) {
			state += " [standby]"
		}
		if sec, err := strconv.ParseInt(e.Get("last-granted"), 10, 64); err == nil {
			state += fmt.Sprintf(" last-granted=%q", time.Unix(sec, 0).In(p.o.Now.Location()).Format(timeForm))
		}
		p.itemf(1, "%s: %s", e.ID(), state)
	}
}

// bans lists what keeps resources off nodes.
func (p *printer) bans() {
	for i, b := range p.c.bans() {
		if i == 0 {
			p.title("Negative Location Constraints")
		}
		role := ""
		if b.promoted {
			role = "in Promoted role "
		}
		p.itemf(1, "%s\tprevents %s from running %son %s", b.id, b.rsc, role, p.name(b.at))
	}
}
