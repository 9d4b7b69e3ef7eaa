package fencing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/complaint"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// ErrUnknownTarget indicates a device that does not know the node.
var ErrUnknownTarget = errors.New("the device does not know it")

// describeTimeout bounds the question what an agent can do.
const describeTimeout = 20 * time.Second

// Perform carries an order out: it asks the device whether it knows the target if that
// is not certain, and tries until the time is over.
func Perform(ctx context.Context, o *Order) error {
	return PerformWhile(ctx, o, func() bool { return true })
}

// PerformWhile is [Perform], but repeats a failed try only while a condition holds.
func PerformWhile(ctx context.Context, o *Order, mayRetry func() bool) error {
	o, missing := o.withSecrets()
	if missing != nil {
		return missing
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	can := describe(ctx, o.Agent)
	if o.EndsReboot && can.unfences {
		return nil
	}
	params := o.parameters(can)
	if err := o.known(ctx, can, params); err != nil {
		return err
	}
	if err := o.mayRunHere(ctx, can, params); err != nil {
		return err
	}
	action := o.Action
	if action == "reboot" && len(can.actions) > 0 && !can.actions[action] && params["pcmk_reboot_action"] == "" {
		action = "off"
	}
	var err error
	for try := 0; try < max(o.Tries, 1) && (try == 0 || ctx.Err() == nil && mayRetry()); try++ {
		if _, err = o.ask(ctx, action, params); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s: %w", o.Name(), err)
}

// Knows has the device of an order say whether it could carry it out, and fences nothing.
// The error is nil if it could, and wraps ErrUnknownTarget if its list lacks the target.
func Knows(ctx context.Context, o *Order) error {
	o, missing := o.withSecrets()
	if missing != nil {
		return missing
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	can := describe(ctx, o.Agent)
	if len(can.actions) == 0 && o.Check == "" {
		return fmt.Errorf("%s: its agent does not tell what it can do", o.Name())
	}
	return o.known(ctx, can, o.parameters(can))
}

// known has the device say whether it knows the target, where its parameters do not.
func (o *Order) known(ctx context.Context, can abilities, params map[string]string) error {
	check := o.Check
	if check == "" {
		switch {
		case can.actions["list"]:
			check = "dynamic-list"
		case can.actions["status"]:
			check = "status"
		default:
			return nil
		}
	}
	switch check {
	case "dynamic-list":
		out, err := o.ask(ctx, "list", o.Params)
		if err != nil {
			return fmt.Errorf("%s: which nodes it knows: %w", o.Name(), err)
		}
		for _, t := range Targets(out) {
			if strings.EqualFold(t, o.port(can)) {
				return nil
			}
		}
		return fmt.Errorf("%s: %w: it lists %s", o.Name(), ErrUnknownTarget, strings.Join(Targets(out), " "))
	case "status":
		// Whether the node is on or off, an agent that knows it says 0 or 2.
		var exit *exec.ExitError
		if _, err := o.ask(ctx, "status", params); err != nil && (!errors.As(err, &exit) || exit.ExitCode() != 2) {
			return fmt.Errorf("%s: whether the device knows it: %w", o.Name(), err)
		}
	}
	return nil
}

// abilities is what an agent says that it can do; nothing where it does not say.
type abilities struct {
	actions, parameters map[string]bool
	// unfences says that "on" lets a node back in, and is for that node to run.
	unfences bool
	// plugIsPort says that the two are names of one parameter.
	plugIsPort bool
}

func describe(ctx context.Context, agent string) abilities {
	if isPlugin(agent) {
		return abilities{actions: map[string]bool{"list": true, "reboot": true, "off": true, "on": true}}
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	can := abilities{actions: map[string]bool{}, parameters: map[string]bool{}, unfences: Reserves(agent)}
	out, err := Ask(ctx, agent, "metadata", nil)
	if err != nil {
		return can // it is asked as most are
	}
	m, err := cib.ParseAgentMetadata(out, true)
	if err != nil {
		return can
	}
	for _, a := range m.Actions {
		can.actions[a.Name] = true
		can.unfences = can.unfences || a.Name == "on" && a.OnTarget
	}
	for _, p := range m.Params {
		can.parameters[p.Name] = true
		can.plugIsPort = can.plugIsPort || p.Name == "plug" && p.Obsoletes == "port"
	}
	return can
}

// Hide takes what nobody should read out of what an agent says: passwords, and with all,
// as fence agents need it, the values of whatever parameters it repeats: some do that with
// those that they do not know, or with the command line of the program that they run.
func Hide(said string, params map[string]string, all bool) string {
	said = mask.Echoes(said, params)
	for _, k := range slices.Sorted(maps.Keys(params)) {
		if v := params[k]; all && v != "" {
			said = strings.ReplaceAll(said, k+"="+v, k+"=...")
		}
	}
	return strings.ReplaceAll(mask.Masker{}.Text(said), mask.Hidden, "...") // it may also quote a configuration file
}

// Ask runs a fence agent and returns what it prints. When the time is over, it and all
// that it started are killed. The error is ErrNoAgent, or says how it ended and what
// it said.
func Ask(ctx context.Context, agent, action string, params map[string]string) (string, error) {
	return ask(ctx, agent, action, params)
}

// ask is Ask with more variables in the agent's environment.
func ask(ctx context.Context, agent, action string, params map[string]string, env ...string) (string, error) {
	call, err := NewCall(agent, action, params)
	if err != nil {
		return "", err
	}
	var out, errs bounded.Buffer
	cmd := exec.CommandContext(ctx, call.Path, call.Args...)
	cmd.Env = slices.Concat(os.Environ(), call.Env, env)
	// An agent that outlived the daemon could switch off a node that has joined again. The signal
	// comes when the starting thread ends, so no other goroutine may have that meanwhile.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return killSession(cmd.Process.Pid) }
	cmd.WaitDelay = time.Second
	cmd.Stdin, cmd.Stderr = strings.NewReader(call.Input), &errs
	cmd.Stdout = &out
	err = realtime.Run(cmd)
	switch said := complaint.Line(Hide(cmp.Or(strings.TrimSpace(errs.String()), out.String()), params, true)); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay): // it has succeeded, and left something running
		err = nil
	case errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		err = fmt.Errorf("%s %s: no answer in time", agent, action)
	case ctx.Err() != nil:
		err = fmt.Errorf("%s %s: %w", agent, action, context.Cause(ctx))
	case said != "":
		err = fmt.Errorf("%s %s: %w: %s", agent, action, err, said)
	default:
		err = fmt.Errorf("%s %s: %w", agent, action, err)
	}
	return out.String(), err
}
