package crmresource

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/compat/standin"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// timeout bounds the calls of the daemon for one command.
const timeout = 30 * time.Second

// call is one call of the command.
type call struct {
	// partial: root is only what the account may read, and a plan made from it is not the cluster's.
	partial bool

	t   *compat.Tool
	env *cli.Env

	// command is the long option that was given last and says what to do, and
	// arg its value.
	command, arg string

	id, node, value, elem, set, nvpair   string
	operation, interval, lifetime, limit string
	class, provider, agent               string
	options                              []string
	args                                 []string
	promoted, expired, force, recursive  bool
	all                                  bool
	// sets is the tag of the sets of attributes that are meant.
	sets string

	root   *cib.Element
	live   bool
	status *pengine.Result
	// onPaper has changes made of root alone.
	onPaper bool
	// placed is a whole computation, which knows colocations; nil until they are needed.
	placed *pengine.Result
	// rsc and at are those of -r and -N, in the document as it was at the beginning.
	rsc pengine.Resource
	at  pengine.Node
}

// need is what a command needs before it can do anything.
type need uint8

const (
	needsDocument need = 1 << iota // the CIB
	needsResource                  // -r of a resource that exists
	needsNode                      // -N
	needsAgent                     // -r, or --class and --agent in its place
)

// commands maps the long option of each to what it needs and does.
var commands = map[string]struct {
	needs need
	do    func(c *call, ctx context.Context) error
}{
	"list":                  {needsDocument, (*call).list},
	"list-raw":              {needsDocument, (*call).listRaw},
	"list-operations":       {needsDocument, (*call).operations},
	"list-all-operations":   {needsDocument, (*call).operations},
	"list-standards":        {0, (*call).standards},
	"list-ocf-providers":    {0, (*call).providers},
	"list-agents":           {0, (*call).agents},
	"list-ocf-alternatives": {0, (*call).alternatives},
	"list-options":          {0, (*call).listOptions},
	"show-metadata":         {0, (*call).metadata},
	"query-xml":             {needsResource, (*call).queryXML},
	"query-xml-raw":         {needsResource, (*call).queryXML},
	"get-parameter":         {needsResource, (*call).getParameter},
	"get-property":          {needsResource, (*call).getProperty},
	"locate":                {needsResource, (*call).locate},
	"constraints":           {needsResource, (*call).constraints},
	"stack":                 {needsResource, (*call).constraints},
	"why":                   {needsDocument, (*call).why},
	"validate":              {needsAgent, (*call).execute},
	"cleanup":               {needsDocument, (*call).cleanup},
	"refresh":               {needsDocument, (*call).cleanup},
	"set-parameter":         {needsResource, (*call).setParameter},
	"delete-parameter":      {needsResource, (*call).deleteParameter},
	"set-property":          {needsResource, (*call).setProperty},
	"move":                  {needsResource, (*call).move},
	"ban":                   {needsResource, (*call).ban},
	"clear":                 {needsDocument, (*call).clear},
	"delete":                {needsResource, (*call).remove},
	"fail":                  {needsResource | needsNode, (*call).fail},
	"restart":               {needsResource, (*call).restart},
	"wait":                  {needsDocument, (*call).wait},
	"digests":               {needsResource | needsNode, (*call).digests},
	"force-demote":          {needsAgent, (*call).execute},
	"force-stop":            {needsAgent, (*call).execute},
	"force-start":           {needsAgent, (*call).execute},
	"force-promote":         {needsAgent, (*call).execute},
	"force-check":           {needsAgent, (*call).execute},
}

// New returns the command.
func New(env *cli.Env) *cobra.Command {
	c := &call{env: env, command: "list", sets: parameterSets}
	cmd, t := compat.Command(env, "crm_resource", "crm_resource COMMAND [-r RESOURCE] [-N NODE]", "query and change resources, and act on them",
		`crm_resource tells of resources, changes their parameters and where they may run, forgets
failures, and, with --force-start and the like, acts on them beside the cluster.
Without a command it lists them. Of several commands the last counts. With CIB_file
or CIB_shadow in the environment it works on that file. Arguments NAME=VALUE replace
parameters for --validate, --force-* and --digests; -VV traces the agent.`,
		func(ctx context.Context, _ *compat.Tool, args []string) error {
			c.args = args
			return c.run(ctx)
		})
	c.t = t
	c.flags(cmd.Flags())
	return cmd
}

func (c *call) run(ctx context.Context) error {
	needs, err := c.needs()
	if err != nil {
		return err
	}
	if needs != 0 {
		if err := c.load(ctx); err != nil {
			return err
		}
		if err := c.find(needs); err != nil {
			return err
		}
	}
	return commands[c.command].do(c, ctx)
}

func (c *call) listOptions(context.Context) error {
	return standin.ListOptions(c.t, c.arg, c.all, "fencing", "primitive")
}

// needs returns what the command needs with these options, or why they do not suit it.
func (c *call) needs() (need, error) {
	needs := commands[c.command].needs
	switch byAgent := c.class+c.provider+c.agent != ""; {
	case len(c.args) > 0 && needs != needsAgent && c.command != "digests":
		return 0, compat.Extra(c.args)
	case c.expired && c.command != "clear":
		return 0, compat.Usage("--expired requires --clear or -U")
	case byAgent && c.id != "":
		return 0, compat.Usage("--resource cannot be used with --class, --agent, and --provider")
	case byAgent && needs != needsAgent:
		return 0, compat.Usage("--class, --agent, and --provider can only be used with --validate and --force-*")
	case byAgent:
		return 0, nil
	case needs == needsAgent, c.command == "clear" && !c.expired, c.id != "" && slices.Contains(choosing, c.command):
		needs = needsResource
	}
	switch {
	case needs&needsResource != 0 && c.id == "":
		return 0, compat.Usage("Must supply a resource id with -r")
	case needs&needsNode != 0 && c.node == "":
		return 0, compat.Usage("Must supply a node name with -N")
	}
	return needs, nil
}

// find looks up the resource and the node that are named.
func (c *call) find(needs need) error {
	if needs&needsResource != 0 {
		if c.rsc = c.status.Find(c.id); strings.Contains(c.id, ":") {
			c.rsc = c.status.FindHistory(c.id) // old histories number anonymous instances in their own way
		}
		if !c.rsc.OK() || c.rsc.Unique() && c.rsc.Instance() >= 0 && c.rsc.ID() != c.id && !slices.Contains(configuring, c.command) {
			return compat.Failed(exitcode.NoSuchObject, "Resource '%s' not found", c.id)
		}
		if p := c.rsc.Parent(); slices.Contains(placing, c.command) && strings.Contains(c.id, ":") && p.OK() && p.Kind() == pengine.Clone {
			return compat.Failed(exitcode.Invalid, "Cannot operate on clone resource instance '%s'", c.id)
		}
	}
	if c.node == "" {
		return nil
	}
	for _, n := range c.status.Nodes() {
		if strings.EqualFold(n.Name(), c.node) {
			c.node, c.at = n.Name(), n
			return nil
		}
	}
	return compat.Failed(exitcode.NoSuchObject, "Node '%s' not found", c.node)
}

// placing are the commands that cannot tell the instances of a clone apart.
var placing = []string{"move", "ban", "clear", "restart"}

// choosing are the commands that can do without a resource, but know the one named.
var choosing = []string{"cleanup", "refresh", "why", "clear"}

// configuring are the commands for which what a globally unique clone copies is a
// resource of its own; for the others only its instances are.
var configuring = []string{"query-xml", "query-xml-raw", "get-parameter", "get-property", "set-parameter", "set-property", "delete-parameter", "delete"}

// load reads the document and has the engine understand it.
func (c *call) load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	doc, err := source.Load(ctx, c.env, source.Source{})
	if err != nil {
		return source.Reworded(err, exitcode.NoSuchObject, compat.Failed(exitcode.NoSuchObject, source.NotConnected).Error())
	}
	first := c.root == nil
	c.root, c.live, c.partial = doc.Root, doc.Live, doc.Partial
	c.status, err = schedule(c.root, pengine.Options{StatusOnly: true, ShowPending: true, Log: first && c.t.Verbose > 0})
	if first && err == nil {
		doc.Warn(c.env.Stderr)
		c.status.WriteLog(c.env.Stderr, c.t.Verbose, 0)
	}
	return err
}

// schedule asks the policy engine about the present.
func schedule(root *cib.Element, o pengine.Options) (*pengine.Result, error) {
	res, err := pengine.Schedule(root, time.Now(), o)
	if err != nil {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	return res, nil
}

// request asks the daemon.
func (c *call) request(ctx context.Context, req *client.Request) (*client.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := client.Dial(c.env.RunDir)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Do(ctx, req)
}

// edit makes a change of the document.
func (c *call) edit(ctx context.Context, op cib.Op) error {
	if c.onPaper {
		op.Unchecked = true // a user may see too little for that
		root, err := cib.ApplyOp(c.root, op)
		c.root = cmp.Or(root, c.root)
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := source.Edit(ctx, c.env, op)
	var x *exitcode.Exit
	switch {
	case err == nil:
		return nil
	case errors.As(err, &x):
		return err
	}
	code := cib.ExitCode(err)
	return cli.Explain(code, compat.Plain(code).Error(), err)
}

// self is the name of this node.
func self() string {
	if n := os.Getenv("OCF_RESKEY_CRM_meta_on_node"); n != "" {
		return n
	}
	n, _ := os.Hostname()
	return n
}
