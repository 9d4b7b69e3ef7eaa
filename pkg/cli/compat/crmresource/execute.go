package crmresource

import (
	"context"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/version"
)

// agentTimeout is how long an agent may take where nothing else is said.
const agentTimeout = 20 * time.Second

// agentConfig is what agents are executed with: their messages go to the caller, and
// where a daemon has run they find the state and the commands that they have with it.
func (c *call) agentConfig() lrm.Config {
	cfg := lrm.Config{Self: self(), OCFRoot: ocfRoot(), FeatureSet: version.FeatureSet, LogFacility: "none",
		ExtraEnv: []string{"HA_RUNDIR=" + c.env.RunDir, "HA_LOGFACILITY=", "OCF_TRACE_FILE=/dev/stderr"}}
	if dir := filepath.Join(c.env.RunDir, guard.ResourceDir); isDir(dir) {
		cfg.RunDir = dir
	}
	if dir := filepath.Join(c.env.RunDir, paths.Tools); isDir(dir) {
		cfg.ToolsDir = dir
	}
	cfg.ExtraEnv = append(cfg.ExtraEnv, []string{"HA_debug=1", "OCF_TRACE_RA=1"}[:min(c.t.Verbose, 2)]...)
	for _, name := range []string{"CIB_file", "CIB_shadow", "CIB_shadow_dir", "OCF_TRACE_RA", "OCF_TRACE_FILE"} {
		if v := os.Getenv(name); v != "" {
			cfg.ExtraEnv = append(cfg.ExtraEnv, name+"="+v)
		}
	}
	return cfg
}

// actions are the operations of the --force options.
var actions = map[string]string{"force-check": "monitor", "force-start": "start", "force-stop": "stop",
	"force-promote": "promote", "force-demote": "demote", "validate": "validate-all"}

// changesRole are those that may run a clone where the cluster does not expect it.
var changesRole = map[string]bool{"force-start": true, "force-promote": true, "force-demote": true}

// execute acts on this node, beside the cluster: on a resource, or by the agent that
// the options name.
func (c *call) execute(ctx context.Context) error {
	over, err := pairs(c.args)
	if err != nil {
		return err
	}
	var op lrmcore.Op
	if c.id != "" {
		op, err = c.configuredOp()
	} else {
		op, err = c.agentOp(ctx)
	}
	if err != nil {
		return err
	}
	if op.Timeout, err = c.patience(op.Timeout); err != nil {
		return err
	}
	if (c.command == "force-check" || c.command == "validate") && c.arg != "0" {
		if _, err := strconv.ParseUint(c.arg, 10, 31); err != nil {
			return compat.Usage("Invalid check level setting: %s", c.arg)
		}
		op.Params["OCF_CHECK_LEVEL"] = c.arg
	}
	var names []string
	for _, p := range over {
		if op.Params[p.Name] = p.Value; !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	op.Name = actions[c.command]
	// The agent has a process group of its own, which the terminal does not reach.
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	res, stdout, stderr := lrm.Once(ctx, c.agentConfig(), op)
	c.tellResult(op, pengine.AsListed(names), res, stdout, stderr)
	if res.RC != 0 {
		return compat.Plain(res.RC)
	}
	return nil
}

// pairs reads words NAME=VALUE.
func pairs(words []string) (out []pengine.Param, err error) {
	for _, w := range words {
		name, value, ok := strings.Cut(w, "=")
		if !ok || name == "" {
			return nil, compat.Usage("Error parsing '%s' as a name=value pair", w)
		}
		out = append(out, pengine.Param{Name: name, Value: value})
	}
	return out, nil
}

// configuredOp is an operation of the resource; of a clone, of its first instance.
func (c *call) configuredOp() (lrmcore.Op, error) {
	r := c.rsc
	if r.Kind() == pengine.Clone && len(r.Children()) > 0 {
		if changesRole[c.command] && !c.force && len(r.Running()) > 0 {
			c.t.Say("It is not safe to %s %s here: the cluster claims it is already active", c.command, c.id)
			c.t.Say("Try setting target-role=Stopped first or specifying the force option")
			return lrmcore.Op{}, compat.Plain(exitcode.Unsafe)
		}
		if r = r.Children()[0]; r.Unique() {
			c.id = r.ID()
		}
	}
	if bundled := r.Outermost().Bundle(); bundled || r.Kind() != pengine.Primitive {
		kind := "group"
		if bundled {
			kind = "bundled"
		}
		c.t.Say("Sorry, the %s option doesn't support %s resources", c.command, kind)
		return lrmcore.Op{}, compat.Plain(exitcode.Unimplemented)
	}
	if c.live && !c.force {
		switch risk := c.secondCopy(r); {
		case risk == "":
		case !r.Managed(): // after a stop by hand in maintenance, the status still shows it as active
			c.t.Say("warning: %s is unmanaged, so this is not refused, but %s; make sure that it does not run twice", c.id, risk)
		default:
			c.t.Say("It is not safe to %s %s here: %s", c.command, c.id, risk)
			c.t.Say("Try setting target-role=Stopped first or specifying the force option")
			return lrmcore.Op{}, compat.Plain(exitcode.Unsafe)
		}
	}
	params := map[string]string{}
	maps.Copy(params, r.Params(c.status.FindNode(self())))
	for k, v := range meta(r) {
		params["CRM_meta_"+k] = v
	}
	return lrmcore.Op{Resource: executed(r), Class: r.Class(), Provider: r.Provider(), Type: r.Type(), Params: params,
		Timeout: r.Timeout(actions[c.command]), KeepProcesses: exclusion.KeepProcesses(r)}, nil
}

// agentOp is an operation of the agent of --class, --provider and --agent, with the
// parameters of --option.
func (c *call) agentOp(ctx context.Context) (lrmcore.Op, error) {
	options, err := pairs(c.options)
	if err != nil {
		return lrmcore.Op{}, err
	}
	_, err = lrm.AgentMetaData(ctx, c.agentConfig(), c.class, c.provider, c.agent)
	if err != nil || (c.class == "ocf") != (c.provider != "") {
		return lrmcore.Op{}, compat.Usage("%s:%s:%s is not a known resource", c.class, c.provider, c.agent)
	}
	op := lrmcore.Op{Resource: "test", Class: c.class, Provider: c.provider, Type: c.agent, Params: map[string]string{}, Timeout: agentTimeout}
	for _, p := range options {
		op.Params[p.Name] = p.Value
	}
	return op, nil
}

// tellResult shows what came of an operation, and which parameters were replaced for it.
func (c *call) tellResult(op lrmcore.Op, replaced []string, res lrmcore.Result, stdout, stderr string) {
	e := cib.New("resource-agent-action", "action", c.command, "class", op.Class, "type", op.Type)
	of, quoted, agent := "", "", op.Class+":"+op.Type
	if c.id != "" {
		e, of, quoted = e.WithAttr("rsc", c.id), " for "+c.id, " for '"+c.id+"'"
	}
	if op.Provider != "" {
		e, agent = e.WithAttr("provider", op.Provider), op.Class+":"+op.Provider+":"+op.Type
	}
	overrides := cib.New("overrides")
	c.t.List("overrides")
	for _, name := range replaced {
		o := cib.New("override", "name", name, "value", op.Params[name])
		if c.id != "" {
			o = o.WithAttr("rsc", c.id)
		}
		overrides = overrides.WithChild(o)
		c.t.Item("", "Overriding the cluster configuration%s with '%s' = '%s'", quoted, name, op.Params[name])
	}
	if res.Status == lrmcore.NotSupported { // an answer like any other, where nobody decides by it
		res.Status = lrmcore.Done
	}
	word, ended, reason := pengine.ResultText(res.RC), pengine.StatusText(int(res.Status)), ""
	status := cib.New("agent-status", "code", strconv.Itoa(res.RC), "message", word, "execution_code", strconv.Itoa(int(res.Status)), "execution_message", ended)
	// A reason that only quotes the output, which follows in full, is not the agent's own.
	output := stdout + stderr
	quotes := strings.Contains(output, res.ExitReason) && !strings.Contains(output, "ocf-exit-reason:")
	if res.ExitReason != "" && !quotes {
		status, reason = status.WithAttr("reason", res.ExitReason), ": "+plain.Line(res.ExitReason)
	}
	c.t.Add(e.WithChildren(append([]*cib.Element{overrides, status}, compat.CommandOutput(res.RC, stdout, stderr)...)...))
	if res.Status == lrmcore.Done {
		c.t.Infof("Operation %s%s (%s) returned %d (%s%s)\n", c.command, of, agent, res.RC, word, reason)
	} else if !c.t.Structured() {
		c.t.Say("Operation %s%s (%s) could not be executed (%s%s)", c.command, of, agent, ended, reason)
	}
	for _, text := range []string{stdout, stderr} {
		if text != "" {
			c.t.Printf("%s\n", plain.Text(text))
		}
	}
}
