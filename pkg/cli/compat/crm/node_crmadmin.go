package crm

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// crmAdmin is one call of crmadmin.
type crmAdmin struct {
	t *compat.Tool
	// command is the one given last, as its short option, and arg its value.
	command      byte
	arg, timeout string
	bash         bool
}

// adminTimeout is how long crmadmin waits without -t.
const adminTimeout = 30 * time.Second

// NewCrmAdmin returns the command crmadmin.
func NewCrmAdmin(env *cli.Env) *cobra.Command {
	a := new(crmAdmin)
	cmd, t := compat.Command(env, "crmadmin", "crmadmin -D | -S NODE | -N [TYPE] | -P", "the DC, the states of controllers, the nodes",
		`crmadmin asks the controllers of the cluster. Of several commands the last counts.

Exit codes: 0, 64 usage, 68 no such node or not a member, 69 there is no DC,
102 no daemon runs here, 124 no answer in time.`,
		func(ctx context.Context, _ *compat.Tool, _ []string) error { return a.run(ctx) })
	a.t, t.Unnamed = t, true
	command := func(letter byte) func(string) error {
		return func(v string) error { a.command, a.arg = letter, v; return nil }
	}
	f := cmd.Flags()
	f.FuncP("status", "S", "state of the controller of this `NODE`, S_IDLE for instance", command('S'))
	f.BoolFuncP("pacemakerd", "P", "whether the daemon of this node runs", command('P'))
	f.BoolFuncP("dc_lookup", "D", "the DC", command('D'))
	f.FuncP("nodes", "N", "the nodes of this `TYPE`: all, cluster, guest, remote", command('N'))
	cli.Optional(f, "nodes", "all")
	f.BoolVarP(&a.bash, "bash-export", "B", false, "with -N: lines \"export NAME=ID\"")
	f.StringVarP(&a.timeout, "timeout", "t", "", "how long to wait: `TIME` (30s)")
	f.StringP("ipc-name", "i", "", "accepted: a `NAME` for the connection")
	f.BoolVarP(&t.Quiet, "quiet", "q", false, "the value only")
	return cmd
}

func (a *crmAdmin) run(ctx context.Context) error {
	wait, err := a.patience()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	switch a.command {
	case 0:
		return compat.Usage("error: Must specify a command option: one of -S NODE, -P, -D, -N; see crmadmin --help")
	case 'N':
		err = a.members(ctx)
	default:
		err = a.answer(ctx)
	}
	if ctx.Err() != nil && err != nil {
		return exitcode.Errorf(exitcode.Timeout, "no answer within %v: %w", wait, err)
	}
	return err
}

func (a *crmAdmin) patience() (time.Duration, error) {
	if a.timeout == "" {
		return adminTimeout, nil
	}
	d, err := cib.ParseInterval(a.timeout)
	if err != nil {
		return 0, exitcode.Errorf(exitcode.Usage, "crmadmin: Error parsing option -t: %w", err)
	}
	if d <= 0 {
		return adminTimeout, nil
	}
	return d, nil
}

// answer tells what the daemon was asked for.
func (a *crmAdmin) answer(ctx context.Context) error {
	c, err := client.Dial(a.t.Env.RunDir)
	if err != nil {
		return err
	}
	defer c.Close()
	one := func(e *cib.Element, value, sentence string) error {
		if a.t.Quiet {
			sentence = value
		}
		a.t.Add(e)
		a.t.Printf("%s\n", sentence)
		return nil
	}
	if a.command == 'S' {
		resp, err := c.Do(ctx, &client.Request{Verb: client.VerbController, Node: a.arg})
		if err != nil {
			return err
		}
		return one(cib.New("crmd", "node_name", a.arg, "state", resp.Text, "result", "ok"), resp.Text,
			fmt.Sprintf("Controller on %s in state %s: ok", a.arg, resp.Text))
	}
	st, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if a.command == 'P' {
		now := time.Now()
		return one(cib.New("pacemakerd", "sys_from", "pacemakerd", "state", "running", "last_updated", compat.Time(now)), "running",
			fmt.Sprintf("Status of pacemakerd: 'Pacemaker is running' (last updated %s)", compat.Time(now)))
	}
	if st.View.DC == "" {
		return exitcode.Errorf(exitcode.Unavailable, "there is no DC: %s", st.View.Reason)
	}
	return one(cib.New("dc", "node_name", st.View.DC), st.View.DC, "Designated Controller is: "+st.View.DC)
}

// member is a node of the configuration and what it is: cluster, guest or remote.
type member struct{ kind, name, id string }

// typeOf has the types that the schema of the XML form knows.
var typeOf = map[string]string{"cluster": "member", "guest": "remote", "remote": "remote"}

// configured returns the nodes of a configuration: those with a daemon of their own
// (no ping nodes), then those that resources make.
func configured(root *cib.Element) (out []member) {
	for _, n := range root.Path("configuration", "nodes").All("node") {
		if t := n.Get("type"); t == "" || t == "member" || t == "normal" {
			out = append(out, member{"cluster", n.Get("uname"), n.ID()})
		}
	}
	var remote []member
	root.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		switch {
		case e.Name == "nvpair" && e.Get("name") == "remote-node":
			out = append(out, member{"guest", e.Get("value"), e.Get("value")})
		case e.Name == "primitive" && e.Get("provider") == "pacemaker" && e.Get("type") == "remote":
			remote = append(remote, member{"remote", e.ID(), e.ID()})
		}
		return true
	})
	return append(out, remote...)
}

// members lists the nodes of the configuration that are wanted.
func (a *crmAdmin) members(ctx context.Context) error {
	doc, err := source.Load(ctx, a.t.Env, source.Source{})
	if err != nil {
		return source.Reworded(err, exitcode.NoInput, "error: Command failed: Input file not available")
	}
	list := cib.New("nodes")
	if a.t.Fancy {
		a.t.Printf("nodes:\n")
	}
	kinds := strings.Split(a.arg, ",")
	for _, m := range configured(doc.Root) {
		if !slices.Contains(kinds, "all") && !slices.Contains(kinds, m.kind) {
			continue
		}
		list = list.WithChild(cib.New("node", "type", typeOf[m.kind], "name", m.name, "id", m.id))
		switch {
		case a.bash:
			a.t.Printf("export %s=%s\n", m.name, m.id)
		case a.t.Quiet:
			a.t.Printf("%s\n", m.name)
		default:
			a.t.Printf("%s node: %s (%s)\n", m.kind, m.name, m.id)
		}
	}
	if len(list.Children) == 0 {
		a.t.Infof("No nodes configured\n")
	}
	a.t.Add(list)
	return nil
}
