package crm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the command stonith_admin: fencing devices, what they can
// fence, and what was fenced.

// stonithCall is one call of the command.
type stonithCall struct {
	t       *compat.Tool
	env     *cli.Env
	command byte
	arg     string

	agent, timeout, device, tolerance string
	delay                             int
	options, envOptions               []string
	cleanup, broadcast, byID          bool
}

// NewStonithAdmin returns the command.
func NewStonithAdmin(env *cli.Env) *cobra.Command {
	c := &stonithCall{env: env}
	cmd, t := compat.Command(env, "stonith_admin", "stonith_admin COMMAND [-a AGENT] [-o NAME=VALUE]", "fencing devices and what was fenced",
		`stonith_admin lists fencing devices, asks them, and checks their parameters. Devices
are the resources of class stonith in the configuration.`,
		func(ctx context.Context, _ *compat.Tool, args []string) error {
			if len(args) > 0 {
				return compat.Extra(args)
			}
			return c.run(ctx)
		})
	c.t, t.Page = t, new(compat.Page)
	f := cmd.Flags()
	t.Page.Flags(f)
	for _, x := range []struct{ name, short, usage string }{
		{"list-registered", "L", "list the configured devices"},
		{"list-installed", "I", "list the fence agents of this node"},
		{"metadata", "M", "print what the agent of -a says of itself"},
		{"validate", "K", "have the agent of -a check the parameters of -o"},
	} {
		f.BoolFuncP(x.name, x.short, x.usage, func(string) error { c.command = x.short[0]; return nil })
	}
	for _, x := range []struct{ name, short, usage string }{
		{"list", "l", "list the devices that can fence the node `HOST`"},
		{"list-targets", "s", "list the nodes that the device `DEVICE` can fence"},
		{"query", "Q", "ask the device `DEVICE` for its state"},
		{"history", "H", "tell how the node `NODE` was fenced last, or all with *; with -V each time"},
		{"last", "h", "tell when the node `NODE` was fenced last"},
		{"fence", "F", "fence the node `HOST`"},
		{"unfence", "U", "unfence the node `HOST`"},
		{"reboot", "B", "reboot the node `HOST`"},
		{"confirm", "C", "tell the cluster that the node `HOST` is powered off"},
		{"register", "R", "register a device for this boot"},
		{"deregister", "D", "take a device out that was registered so"},
		{"register-level", "r", "register a level of the topology"},
		{"deregister-level", "d", "take a level out that was registered so"},
	} {
		f.FuncP(x.name, x.short, x.usage, func(v string) error { c.command, c.arg = x.short[0], v; return nil })
	}
	f.StringVarP(&c.agent, "agent", "a", "", "the `AGENT`")
	f.StringArrayVarP(&c.options, "option", "o", nil, "a parameter as `NAME=VALUE`; may be given several times")
	f.StringArrayVarP(&c.envOptions, "env-option", "e", nil, "a parameter with the value of OCF_RESKEY_NAME in the environment")
	f.StringVarP(&c.timeout, "timeout", "t", "120", "give up after so many seconds")
	f.StringVarP(&c.device, "device", "v", "", "`ID` of the device")
	f.BoolVarP(&c.cleanup, "cleanup", "c", false, "-H: forget the history")
	f.BoolVarP(&c.broadcast, "broadcast", "b", false, "-H: accepted: all nodes know the same history")
	f.BoolVarP(&t.Quiet, "quiet", "q", false, "say less")
	f.StringP("tag", "T", "", "accepted: a word for the log")
	f.StringVar(&c.tolerance, "tolerance", "0", "-F, -B, -U: do nothing if the same was done within this `TIME`")
	f.IntVarP(&c.delay, "delay", "y", 0, "-F, -B, -U: wait so many `SECONDS` before asking for it")
	f.StringP("index", "i", "", "level of the topology")
	f.BoolVarP(&c.byID, "as-node-id", "n", false, "-h: NODE is an id")
	f.BoolP("help", "?", false, "help for stonith_admin")
	return cmd
}

func (c *stonithCall) run(ctx context.Context) error {
	d, err := cib.ParseInterval(c.timeout)
	if err != nil || d <= 0 {
		return compat.Usage("--timeout %q is no time", c.timeout)
	}
	ctx, cancel := context.WithTimeout(ctx, d+time.Duration(max(c.delay, 0))*time.Second)
	defer cancel()
	switch c.command {
	case 0:
		return compat.Usage("No command given: see stonith_admin --help")
	case 'I':
		return c.items("installed fence devices", "device", fencing.Agents(ctx))
	case 'L':
		return c.registered(ctx, "")
	case 'l':
		return c.registered(ctx, c.arg)
	case 's', 'Q':
		return c.ask(ctx)
	case 'M':
		return c.metadata(ctx)
	case 'K':
		return c.validate(ctx)
	case 'H':
		return c.history(ctx)
	case 'h':
		return c.last(ctx)
	case 'C':
		return admin.ConfirmOff(ctx, c.env, c.arg)
	}
	if strings.IndexByte("FUB", c.command) >= 0 {
		return c.fence(ctx)
	}
	return exitcode.Errorf(exitcode.Unimplemented, "%s cannot be done: fence devices and levels are those of the configuration: write them there, with cibadmin or crm", c.verb())
}

// items shows a list of devices or targets.
func (c *stonithCall) items(title, what string, list []string) error {
	e := cib.New("list", "name", title, "count", fmt.Sprint(len(list)))
	form := "%s\n"
	if c.t.Fancy || c.t.Format == compat.HTML {
		c.t.Printf("%s:\n", strings.ToUpper(title[:1])+title[1:])
		form = "  * %s\n"
	}
	for _, n := range list {
		c.t.Printf(form, n)
		item := compat.Texts("item", n)
		if what == "device" {
			item = item.WithAttr("name", what)
		}
		e = e.WithChild(item)
	}
	c.t.Printf("%s\n", found(len(list), "fence "+what))
	c.t.Add(e)
	return nil
}

// found is the line that counts what was listed.
func found(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s found", n, what)
}

// configured is what the configuration says about fencing.
func (c *stonithCall) configured(ctx context.Context) (*devices.Config, error) {
	doc, err := source.Load(ctx, c.env, source.Source{})
	if err != nil {
		return nil, err
	}
	res, err := pengine.Schedule(doc.Root, time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	return devices.Read(doc.Root, res), nil
}

// registered lists the devices, of one host or all. What is not the list itself goes
// to standard error: scripts read the list.
func (c *stonithCall) registered(ctx context.Context, host string) error {
	conf, err := c.configured(ctx)
	if err != nil {
		return err
	}
	list := conf.Devices
	if host != "" {
		var may []*devices.Device
		list, may = conf.For(host)
		for _, d := range may {
			o := conf.Order(d, host, "off")
			o.RunDir = c.env.RunDir
			switch err := fencing.Knows(ctx, &o); {
			case err == nil:
				list = append(list, d)
			case !errors.Is(err, fencing.ErrUnknownTarget):
				c.note("%s may fence %s too, but has not said so: %v", d.ID, host, err)
			}
		}
	}
	var names []string
	for _, d := range list {
		names = append(names, d.ID)
	}
	return c.items("registered fence devices", "device", names)
}

// note says something beside the result, to people only.
func (c *stonithCall) note(format string, a ...any) {
	if !c.t.Quiet && !c.t.Structured() {
		c.t.Say(format, a...)
	}
}

// ask has a configured device tell its state or its nodes, in the time and as often
// as its parameters say.
func (c *stonithCall) ask(ctx context.Context) error {
	conf, err := c.configured(ctx)
	if err != nil {
		return err
	}
	d := conf.Device(c.arg)
	if d == nil {
		return exitcode.Errorf(exitcode.NoSuchObject, "there is no fence device %s: see stonith_admin -L", c.arg)
	}
	action := "list"
	if c.command == 'Q' {
		action = "monitor"
	}
	params, err := secrets.Resolve(c.arg, d.Params)
	if err != nil {
		return err
	}
	how := d.Action(action)
	ctx, cancel := context.WithTimeout(ctx, how.Timeout)
	defer cancel()
	out, err := execute(ctx, d.Agent, action, params)
	for try := 1; err != nil && try < how.Tries && ctx.Err() == nil; try++ {
		out, err = execute(ctx, d.Agent, action, params)
	}
	if err != nil {
		return err
	}
	if c.command == 'Q' {
		return nil // it answers
	}
	return c.items("fence targets", "target", fencing.Targets(out))
}

// execute runs a fence agent.
func execute(ctx context.Context, agent, action string, params map[string]string) (string, error) {
	out, err := fencing.Ask(ctx, agent, action, params)
	switch {
	case errors.Is(err, fencing.ErrNoAgent):
		err = &exitcode.Exit{Code: exitcode.NoSuchObject, Err: err}
	case err != nil:
		err = &exitcode.Exit{Code: exitcode.Error, Err: err}
	}
	return out, err
}

func (c *stonithCall) metadata(ctx context.Context) error {
	if c.agent == "" {
		return compat.Usage("Please specify an agent to query using -a,--agent [value]")
	}
	out, err := fencing.MetaData(ctx, c.agent)
	if err != nil && !slices.Contains(fencing.Agents(ctx), c.agent) {
		return exitcode.Errorf(exitcode.NoSuchObject, "there is no fence agent %s: see stonith_admin -I", c.agent)
	}
	if err != nil {
		return err
	}
	c.t.Printf("%s", out)
	c.t.Add(compat.Verbatim("metadata", out))
	return nil
}

// validate has an agent check parameters.
func (c *stonithCall) validate(ctx context.Context) error {
	if c.agent == "" {
		return compat.Usage("Please specify an agent to validate with --agent")
	}
	params := map[string]string{}
	for _, o := range c.options {
		k, v, ok := strings.Cut(o, "=")
		if !ok {
			return compat.Usage("Invalid option: -o/--option %s: NAME=VALUE is expected", o)
		}
		params[k] = v
	}
	for _, k := range c.envOptions {
		v, ok := os.LookupEnv("OCF_RESKEY_" + k)
		if !ok {
			return compat.Usage("Invalid option: -e/--env-option %s: OCF_RESKEY_%s is not set", k, k)
		}
		params[k] = v
	}
	out, err := execute(ctx, c.agent, "validate-all", params)
	valid := err == nil
	e := cib.New("validate", "agent", c.agent, "valid", fmt.Sprint(valid))
	text := strings.TrimSpace(out)
	if err != nil {
		text = err.Error()
	}
	ran := cib.New("command", "code", fmt.Sprint(exitcode.Of(err)))
	if text != "" {
		ran = ran.WithChild(compat.Texts("output", text).WithAttr("source", "stderr"))
	}
	c.t.Add(e.WithChild(ran))
	if !c.t.Quiet {
		word := "succeeded"
		if !valid {
			word = "failed\n" + text
		}
		c.t.Printf("Validation of %s %s\n", c.agent, word)
	}
	if !valid {
		return &exitcode.Exit{Code: exitcode.Of(err), Err: errors.New("")}
	}
	return nil
}
