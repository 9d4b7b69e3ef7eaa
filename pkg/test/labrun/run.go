package labrun

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/labcluster"
	"github.com/quorate/quorate/pkg/test/sim"
)

// Options of Run.
type Options struct {
	// Out takes what happens.
	Out io.Writer
	// Keep keeps the logs.
	Keep bool
}

// runner plays one scenario.
type runner struct {
	*labcluster.Cluster
	sc       *sim.Scenario
	machines []string // nodes and arbiters
	out      io.Writer
	addr     map[string]string
	down     map[string]bool // the scenario wants its daemon down
	begun    time.Time
	due      []later
}

// later is something to be done when a step is over.
type later struct {
	at time.Duration
	do func(context.Context) error
}

// Run plays a scenario. The error says which expectation failed, or what could
// not be done.
func Run(ctx context.Context, sc *sim.Scenario, o Options) error {
	if err := Refuse(sc); err != nil {
		return err
	}
	c, err := labcluster.New("", lab.Options{Segments: []string{"net"}})
	if err != nil {
		return err
	}
	defer c.Lab.Close()
	r := &runner{Cluster: c, sc: sc, machines: slices.Concat(sc.Nodes, sc.Arbiters), out: o.Out, addr: map[string]string{}, down: map[string]bool{}}
	c.Argv = r.argv
	err = r.play(ctx)
	if err != nil || o.Keep {
		kept := c.Lab.Keep()
		if err != nil {
			err = fmt.Errorf("%w; the logs of the nodes lie in %s", err, kept)
		} else {
			r.tell("the logs of the nodes lie in %s", kept)
		}
	}
	return err
}

func (r *runner) tell(format string, a ...any) {
	at := 0.0
	if !r.begun.IsZero() {
		at = time.Since(r.begun).Seconds()
	}
	fmt.Fprintf(r.out, "%9.3f %s\n", at, fmt.Sprintf(format, a...))
}

// build makes the nodes and writes their files.
func (r *runner) build() error {
	var hacf strings.Builder
	for i, name := range r.machines {
		r.addr[name] = fmt.Sprintf("192.168.71.%d", 11+i)
		if r.arbiter(name) {
			fmt.Fprintf(&hacf, "arbiter %s\n", name)
		} else {
			fmt.Fprintf(&hacf, "node %s\n", name)
		}
		if v, ok := r.sc.Weights[name]; ok {
			fmt.Fprintf(&hacf, "weight %s %d\n", name, v)
		}
	}
	fmt.Fprintf(&hacf, "keepalive %dms\ndeadtime %dms\n", r.sc.Keepalive.Milliseconds(), r.sc.Deadtime.Milliseconds())
	if d := r.sc.AddressDeadtime; d > 0 {
		fmt.Fprintf(&hacf, "address_deadtime %dms\n", d.Milliseconds())
	}
	if r.sc.Initdead > 0 {
		fmt.Fprintf(&hacf, "initdead %dms\n", r.sc.Initdead.Milliseconds())
	}
	for _, name := range r.machines {
		fmt.Fprintf(&hacf, "ucast eth0 %s\n", r.addr[name])
	}
	if len(r.sc.Quorum) > 0 {
		fmt.Fprintf(&hacf, "env quorum=%s\n", strings.Join(r.sc.Quorum, ":"))
	}
	hacf.WriteString("crm yes\n")
	conf := labcluster.Config{HaCF: hacf.String(), Authkeys: "auth 1\n1 sha1 lab\n", CIB: string(cib.Print(r.sc.CIB))}
	for _, name := range r.machines {
		if err := r.Add(name, lab.Link{Name: "eth0", Segment: "net", Addr: netip.MustParsePrefix(r.addr[name] + "/24")}); err != nil {
			return err
		}
		if err := r.Configure(name, conf); err != nil {
			return err
		}
	}
	return nil
}

// play builds the cluster and does one step after another.
func (r *runner) play(ctx context.Context) error {
	if err := r.build(); err != nil {
		return err
	}
	r.begun = time.Now()
	if err := r.Start(r.machines...); err != nil {
		return err
	}
	for i := range r.sc.Steps {
		e := &r.sc.Steps[i]
		if err := r.wait(ctx, e.At); err != nil {
			return err
		}
		if e.Verb != "expect" {
			r.tell("* %s", strings.TrimPrefix(e.String(), "at "+e.At.String()+" "))
		}
		if err := r.step(ctx, e); err != nil {
			return fmt.Errorf("line %d: %w", e.Line, err)
		}
	}
	if err := r.wait(ctx, r.sc.Length); err != nil {
		return err
	}
	if !r.sc.Settle {
		return nil
	}
	r.tell("* the faults are over")
	for _, name := range r.machines {
		if err := r.repair(ctx, name); err != nil {
			return err
		}
	}
	return r.until(ctx, 6*r.sc.Deadtime+time.Minute, "whole", r.whole)
}

// wait waits for a time of the scenario and ends meanwhile what is over.
func (r *runner) wait(ctx context.Context, at time.Duration) error {
	for {
		slices.SortStableFunc(r.due, func(a, b later) int { return int(a.at - b.at) })
		next := at
		if len(r.due) > 0 {
			next = min(next, r.due[0].at)
		}
		for now := time.Duration(0); now < next; now = time.Since(r.begun) {
			select {
			case <-time.After(min(glance, time.Until(r.begun.Add(next)))):
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			if err := r.revive(); err != nil {
				return err
			}
		}
		if len(r.due) == 0 || r.due[0].at > at {
			return nil
		}
		do := r.due[0].do
		r.due = r.due[1:]
		if err := do(ctx); err != nil {
			return err
		}
	}
}

// after does something when a step is over.
func (r *runner) after(e *sim.Step, do func(context.Context) error) {
	if e.For > 0 {
		r.due = append(r.due, later{e.At + e.For, do})
	}
}

func (r *runner) boot(name string) error {
	r.down[name] = false
	return r.Boot(name)
}

func (r *runner) arbiter(name string) bool { return slices.Contains(r.sc.Arbiters, name) }

func (r *runner) argv(name string) []string {
	if r.arbiter(name) {
		return []string{labcluster.Program, "arbiter"}
	}
	return []string{labcluster.Program, "run"}
}

func (r *runner) startDaemon(name string) error {
	r.down[name] = false
	return r.Start(name)
}

// glance is how often it is looked whether all is as it should be.
const glance = 200 * time.Millisecond

// revive starts daemons that have ended by themselves, or by their guard, as the
// init system of a node does.
func (r *runner) revive() error {
	for _, name := range r.machines {
		if r.down[name] || !r.Nodes[name].Up() || r.Runs(name) {
			continue
		}
		r.tell("the daemon of %s has ended by itself, and is started again", name)
		if err := r.startDaemon(name); err != nil {
			return err
		}
	}
	return nil
}

// repair brings a node back.
func (r *runner) repair(ctx context.Context, name string) error {
	n := r.Nodes[name]
	if !n.Up() {
		return r.boot(name)
	}
	if err := n.Mend(); err != nil {
		return err
	}
	if err := r.nft(ctx, name, "flush", "ruleset"); err != nil {
		return err
	}
	if !r.Runs(name) {
		return r.startDaemon(name)
	}
	return r.Daemons[name].Signal(syscall.SIGCONT)
}

// until asks again and again until something is so.
func (r *runner) until(ctx context.Context, patience time.Duration, what string, is func(context.Context) string) error {
	for end := time.Now().Add(patience); ; {
		why := is(ctx)
		if why == "" {
			r.tell("as expected: %s", what)
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if time.Now().After(end) {
			return fmt.Errorf("%q is expected, but %s", what, why)
		}
		select {
		case <-time.After(glance):
		case <-ctx.Done():
		}
		if err := r.revive(); err != nil {
			return err
		}
	}
}

// document is the CIB as a node shows it.
func (r *runner) document(ctx context.Context, name string) (*cib.Element, error) {
	if !r.Runs(name) {
		return nil, fmt.Errorf("the daemon of %s does not run", name)
	}
	text, err := r.Ask(ctx, name, "cibadmin", "-Q")
	if err != nil {
		return nil, err
	}
	return cib.Parse([]byte(text), "cibadmin -Q on "+name)
}

// quorate returns the first node that has quorum, and its document.
func (r *runner) quorate(ctx context.Context) (string, *cib.Element) {
	for _, name := range r.sc.Nodes {
		if root, err := r.document(ctx, name); err == nil && root.Get("have-quorum") == "1" {
			return name, root
		}
	}
	return "", nil
}

// started finds where crm_mon says that a resource runs.
func (r *runner) started(ctx context.Context, resource string) ([]string, string) {
	on, _ := r.quorate(ctx)
	if on == "" {
		return nil, "no node has quorum"
	}
	text, err := r.Ask(ctx, on, "crm_mon", "-1")
	if err != nil {
		return nil, err.Error()
	}
	line := regexp.MustCompile(`(?m)^[\s*]*` + regexp.QuoteMeta(resource) + `\s+\(.*\):\s+Started\s+(.*)$`).FindStringSubmatch(text)
	if line == nil {
		return nil, ""
	}
	return strings.Fields(strings.Trim(strings.TrimSpace(line[1]), "[]")), ""
}

// whole reports why not all nodes are online in one view with all resources.
func (r *runner) whole(ctx context.Context) string {
	for _, name := range r.sc.Nodes {
		root, err := r.document(ctx, name)
		if err != nil {
			return err.Error()
		}
		online := 0
		for _, st := range root.Path("status").All("node_state") {
			if st.Get("crmd") == "online" {
				online++
			}
		}
		if root.Get("have-quorum") != "1" || online != len(r.sc.Nodes) {
			return fmt.Sprintf("%s sees %d nodes online, have-quorum=%s", name, online, root.Get("have-quorum"))
		}
	}
	var why string
	r.sc.CIB.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" && why == "" {
			if nodes, bad := r.started(ctx, e.ID()); bad != "" || len(nodes) != 1 {
				why = fmt.Sprintf("%s runs on %v %s", e.ID(), nodes, bad)
			}
		}
		return e.Name != "clone" && e.Name != "master"
	})
	return why
}
