package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

// operationsLog is where the logging agents, and ip monitor, write on each node.
const operationsLog = "/run/operations"

// loggingAgent is installed under three names. Dummy has one role. Stateful sets its promotion
// score when it starts, and Ranked leaves that to permanent node attributes.
const loggingAgent = `#!/bin/sh
name=${OCF_RESOURCE_INSTANCE%:*} type=${0##*/}
state=/run/role-$name
score() { [ $type != Stateful ] || crm_attribute -l reboot -n master-$name "$@"; }
case $1 in start|stop|promote|demote|reload-agent) echo "${1%-agent} $name" >>` + operationsLog + `;; esac
case $1 in
meta-data)
	roles='<action name="monitor" timeout="20s" interval="10s"/>'
	[ $type = Dummy ] || roles='<action name="promote" timeout="20s"/><action name="demote" timeout="20s"/><action name="monitor" timeout="20s" interval="10s" role="Promoted"/><action name="monitor" timeout="20s" interval="11s" role="Unpromoted"/>'
	echo '<resource-agent name="'$type'"><version>1.1</version><parameters><parameter name="size"><content type="string"/></parameter><parameter name="fake" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="reload-agent" timeout="20s"/>'"$roles"'</actions></resource-agent>';;
start|demote) echo 0 >$state; score -v 5;;
promote) echo 8 >$state; score -v 10;;
stop) rm -f $state; score -D;;
monitor) [ -e $state ] || exit 7; read -r code <$state; exit $code;;
esac
exit 0
`

// loggedCluster is three nodes whose operations are seen from outside the cluster manager.
type loggedCluster struct {
	*cluster
	// read counts the lines of each log that have been returned, and marks the looks.
	read  map[string]int
	marks int
	// held has "ADDRESS NODE", because renewing an address looks like adding it.
	held map[string]bool
}

func newLoggedCluster(t *testing.T) *loggedCluster {
	c := newCalmCluster(t, func(c *cluster, name string) {
		c.agents(name, nil)
		c.write(name, "/var/lib/agent", loggingAgent, 0o755)
		c.ok(name, "sh", "-ec", `for type in Dummy Stateful Ranked; do cp /var/lib/agent /usr/lib/ocf/resource.d/test/$type; done
			setsid ip -o -4 monitor address >>`+operationsLog+` 2>&1 </dev/null &`)
	})
	return &loggedCluster{cluster: c, read: map[string]int{}, held: map[string]bool{}}
}

// operation is what an agent did. For an address, resource is the address.
type operation struct{ name, resource, node string }

// operations waits until the cluster is idle, and returns what was done since the last call.
func (c *loggedCluster) operations() (done []operation) {
	c.t.Helper()
	c.ok(directors[0], "crm_resource", "--wait")
	for _, node := range directors {
		var log string
		c.until("ip monitor to catch up on "+node, func() (bool, string) {
			c.marks++
			mark := fmt.Sprintf("127.9.%d.%d/32", c.marks/256, c.marks%256)
			log = c.ok(node, "sh", "-ec", "ip address add "+mark+" dev lo; ip address del "+mark+" dev lo; cat "+operationsLog)
			return strings.Contains(log, mark), log
		})
		lines := strings.Split(log, "\n")
		lines = lines[:len(lines)-1]
		for _, line := range lines[c.read[node]:] {
			words := strings.Fields(line)
			if len(words) == 2 {
				done = append(done, operation{words[0], words[1], node})
			} else if i := slices.Index(words, "inet"); i >= 0 && slices.Contains(words, "eth0") {
				address, _, _ := strings.Cut(words[i+1], "/")
				if up := words[0] != "Deleted"; up != c.held[address+" "+node] {
					c.held[address+" "+node] = up
					done = append(done, operation{map[bool]string{true: "start", false: "stop"}[up], address, node})
				}
			}
		}
		c.read[node] = len(lines)
	}
	return done
}

func (c *cluster) version() string {
	return strings.Fields(c.ok(directors[0], "quorate", "cib", "log", "-n", "1"))[0]
}

// fileEntry is a resource of a random cluster file.
type fileEntry struct {
	name, agent, address                               string
	size, fake                                         int
	clone                                              bool
	group, prefer, avoid, with, after, check, failback string
}

func (e *fileEntry) promotable() bool { return e.agent == "Stateful" || e.agent == "Ranked" }
func (e *fileEntry) single() bool     { return !e.clone && !e.promotable() }

// randomFile is a cluster file that changes at random and stays valid.
type randomFile struct {
	*rand.Rand
	entries []fileEntry
	serial  int
}

func drawn[T any](f *randomFile, list ...T) T { return list[f.IntN(len(list))] }

func (f *randomFile) next() int { f.serial++; return f.serial }

func (f *randomFile) newAddress() string { return fmt.Sprintf("192.168.71.%d", 10+f.next()%180) }

func (f *randomFile) add(agent string) string {
	e := fileEntry{name: fmt.Sprint("r", f.next()), agent: agent}
	if agent == "IPaddr" {
		e.address = f.newAddress()
	}
	if e.single() {
		e.group = drawn(f, "", "", "g1", "g2")
	}
	f.entries = append(f.entries, e)
	return "add " + e.name
}

// edit changes the file and says how.
func (f *randomFile) edit() string {
	for before := f.String(); ; {
		if what := f.try(); f.String() != before {
			return what
		}
	}
}

func (f *randomFile) try() string {
	what := drawn(f, "add", "add", "remove", "rename", "parameter", "reloadable", "group", "clone", "prefer", "avoid", "with", "after", "check", "failback")
	if what == "add" && len(f.entries) < 8 {
		return f.add(drawn(f, "Dummy", "Dummy", "IPaddr", "IPaddr", "Stateful", "Ranked"))
	}
	i := f.IntN(len(f.entries))
	e := &f.entries[i]
	name, alone := e.name, e.single() && e.group == ""
	toggle := func(field *string, values ...string) {
		if *field != "" && f.IntN(2) == 0 {
			*field = ""
		} else {
			*field = drawn(f, values...)
		}
	}
	repoint := func(to string) {
		for j := range f.entries {
			for _, field := range []*string{&f.entries[j].with, &f.entries[j].after} {
				if *field == name {
					*field = to
				}
			}
		}
	}
	switch {
	case what == "remove" && len(f.entries) > 3:
		repoint("")
		f.entries = slices.Delete(f.entries, i, i+1)
	case what == "rename":
		e.name = fmt.Sprint("r", f.next())
		repoint(e.name)
	case what == "parameter" && e.address != "":
		e.address = f.newAddress()
	case what == "parameter":
		e.size++
	case what == "reloadable":
		e.fake++
	case what == "group" && e.single():
		toggle(&e.group, "g1", "g2")
		e.with, e.after, e.failback = "", "", ""
	case what == "clone" && e.agent == "Dummy":
		e.clone, e.group, e.with, e.after, e.failback = !e.clone, "", "", "", ""
	case what == "prefer" && e.single():
		toggle(&e.prefer, directors...)
	case what == "avoid":
		toggle(&e.avoid, directors...)
	case (what == "with" || what == "after") && alone && i > 0:
		// Only earlier entries, so that no cycle arises. What follows a Stateful is as unpredictable as its promotion.
		if other := f.entries[f.IntN(i)]; other.agent != "Stateful" {
			toggle(map[string]*string{"with": &e.with, "after": &e.after}[what], other.name)
		}
	case what == "check":
		toggle(&e.check, "shell:true", "shell:pwd")
	case what == "failback" && alone:
		toggle(&e.failback, "never", "1h")
	}
	if e := &f.entries[min(i, len(f.entries)-1)]; e.prefer == e.avoid {
		e.prefer = ""
	}
	return what + " " + name
}

func (f *randomFile) String() string {
	var b strings.Builder
	b.WriteString("fence: disable\nresources:\n")
	members := map[string][]string{}
	for _, e := range f.entries {
		if e.address != "" {
			fmt.Fprintf(&b, "  %s: {agent: IPaddr, params: {ip: %s}", e.name, e.address)
		} else {
			fmt.Fprintf(&b, "  %s: {agent: 'ocf:test:%s', params: {size: %d, fake: %d}", e.name, e.agent, e.size, e.fake)
		}
		yes := map[bool]string{true: "true"}
		for _, key := range [][2]string{{"clone", yes[e.clone]}, {"promotable", yes[e.promotable()]}, {"group", e.group}, {"prefer", e.prefer},
			{"avoid", e.avoid}, {"with", e.with}, {"after", e.after}, {"check", e.check}, {"failback", e.failback}} {
			if key[1] != "" {
				fmt.Fprintf(&b, ", %s: '%s'", key[0], key[1])
			}
		}
		b.WriteString("}\n")
		if e.group != "" {
			members[e.group] = append(members[e.group], e.name)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(members)) {
		fmt.Fprintf(&b, "  %s: {members: [%s]}\n", group, strings.Join(members[group], ", "))
	}
	return b.String()
}

// command returns something that an operator does at run time. No more than one node is in standby.
func (f *randomFile) command(standby *string) []string {
	e := drawn(f, f.entries...)
	switch what := drawn(f, "standby", "standby", "move", "move", "clear", "stop", "start"); {
	case what == "standby" && *standby == "":
		*standby = drawn(f, directors...)
		return []string{"crm_standby", "-N", *standby, "-v", "on"}
	case what == "standby":
		node := *standby
		*standby = ""
		return []string{"crm_standby", "-N", node, "-v", "off"}
	case what == "move" && e.single():
		return []string{"quorate", "resource", "move", "--force", "--no-wait", e.name, drawn(f, directors...)}
	case what == "stop" || what == "start":
		return []string{"quorate", "resource", what, "--force", "--no-wait", e.name}
	}
	return []string{"quorate", "resource", "clear", "--force", "--no-wait", e.name}
}

// applyResult is the output of quorate apply --json.
type applyResult struct {
	Changed bool
	Actions []struct{ Action, Resource, Details string }
}

// operations spells the plan out. Details name one or two nodes, and roles where they matter.
func (r applyResult) operations(t *testing.T) (ops []operation) {
	for _, a := range r.Actions {
		var nodes, roles []string
		for word := range strings.FieldsSeq(a.Details) {
			if slices.Contains(directors, word) {
				nodes = append(nodes, word)
			} else if word != "->" {
				roles = append(roles, word)
			}
		}
		if len(nodes) == 0 {
			t.Fatalf("an action without a node: %v", a)
		}
		if len(roles) == 0 {
			roles = []string{"Started"}
		}
		id := cib.BaseID(a.Resource)
		from, to, was, becomes := nodes[0], nodes[len(nodes)-1], roles[0], roles[len(roles)-1]
		add := func(when bool, name, node string) {
			if when {
				ops = append(ops, operation{name, id, node})
			}
		}
		anew, stays := a.Action == "move" || a.Action == "restart" || a.Action == "recover", a.Action == "reload" && was == becomes
		add(was == "Promoted" && !stays, "demote", from)
		add(anew || a.Action == "stop", "stop", from)
		add(anew || a.Action == "start" || was == "Stopped", "start", to)
		add(a.Action == "reload", "reload", to)
		add(becomes == "Promoted" && !stays && a.Action != "stop", "promote", to)
	}
	return ops
}

// observable puts operations in one order and calls addresses by their resources. It leaves out the
// cluster's own checks, which write no log, and the one thing that no plan can know: the promotion
// of an instance whose agent sets its score in a start that is part of the same change.
func observable(ops []operation, before, after []fileEntry) (out []string) {
	for _, op := range ops {
		entries := slices.Concat(after, before)
		if op.name == "stop" {
			entries = slices.Concat(before, after)
		}
		i := slices.IndexFunc(entries, func(e fileEntry) bool { return e.name == op.resource || e.address == op.resource })
		if i >= 0 && !(op.name == "promote" && entries[i].agent == "Stateful" && slices.Contains(ops, operation{"start", op.resource, op.node})) {
			out = append(out, entries[i].name+" "+op.name+" "+op.node)
		}
	}
	slices.Sort(out)
	return out
}

// TestPlanPredicts makes random edits of a cluster file, and compares each plan with what the
// agents then did. QUORATE_SEED picks other edits.
func TestPlanPredicts(t *testing.T) {
	t.Parallel()
	edits := 12
	if os.Getenv("QUORATE_LONG") != "" {
		edits = 100
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("QUORATE_SEED"), "1"), 10, 64)
	must(t, err)
	t.Logf("seed %d", seed)
	c, f, at := newLoggedCluster(t), &randomFile{Rand: rand.New(rand.NewPCG(seed, 0))}, directors[0]
	apply := func() (applyResult, result) {
		// Random edits often leave a resource without a node, which needs --force and is reported as a failure.
		r := c.run(at, "quorate", "apply", "--json", "--yes", "--force", "/var/lib/cluster.yaml")
		var out applyResult
		if err := json.Unmarshal([]byte(r.out), &out); err != nil || r.code != 0 && !out.Changed {
			t.Fatalf("%v\n%v\n%s", err, r, f)
		}
		return out, r
	}
	for _, agent := range []string{"Ranked", "Dummy", "IPaddr", "Stateful", "Dummy"} {
		f.add(agent)
	}
	var before []fileEntry
	var standby string
	right, total, what := 0, 0, "the first file"
	for n := 0; n <= edits; n++ {
		if n > 0 {
			if f.IntN(3) == 0 {
				command := f.command(&standby)
				t.Log(strings.Join(command, " "))
				c.ok(at, command...)
			}
			before = slices.Clone(f.entries)
			what = f.edit()
		}
		for _, e := range f.entries {
			if e.agent == "Ranked" && !slices.ContainsFunc(before, func(old fileEntry) bool { return old.name == e.name }) {
				for i, rank := range f.Perm(len(directors)) {
					c.ok(at, "crm_attribute", "-N", directors[i], "-l", "forever", "-n", "master-"+e.name, "-v", strconv.Itoa(1000+rank))
				}
			}
		}
		c.operations()
		c.write(at, "/var/lib/cluster.yaml", f.String(), 0o600)
		plan, printed := apply()
		planned, happened := observable(plan.operations(t), before, f.entries), observable(c.operations(), before, f.entries)
		if total += len(happened); !slices.Equal(planned, happened) {
			t.Errorf("edit %d, %s:\nplanned  %q\nhappened %q\n%s%s", n, what, planned, happened, printed.err, f)
		} else if n > 0 {
			right++
		}
		t.Logf("edit %d, %s: %d operations, exit code %d", n, what, len(happened), printed.code)
		version := c.version()
		again, printed := apply()
		if done := c.operations(); again.Changed || printed.code != 0 || len(done) > 0 || c.version() != version {
			t.Errorf("edit %d, %s: the second run led from version %s to %s, and to %v\n%v", n, what, version, c.version(), done, printed)
		}
	}
	if t.Logf("%d of %d plans were right; %d operations", right, edits, total); total < edits/2 {
		t.Error("too little happened to judge the plans")
	}
}
