package crm

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// fence has a node fenced by devices and waits for the end of it.
func (c *stonithCall) fence(ctx context.Context) error {
	action := map[byte]string{'F': "off", 'B': "reboot", 'U': "on"}[c.command]
	conf, err := c.configured(ctx)
	if err != nil {
		return err
	}
	if can, may := conf.For(c.arg); len(can)+len(may) == 0 {
		return exitcode.Errorf(exitcode.NoSuchObject, "%s %s was not done: no fence device is configured that can reach %s: see stonith_admin -L", c.verb(), c.arg, c.arg)
	}
	tolerance, err := cib.ParseInterval(c.tolerance)
	if err != nil {
		return compat.Usage("--tolerance %q is no time", c.tolerance)
	}
	time.Sleep(time.Duration(c.delay) * time.Second)
	events, err := c.events(ctx, c.arg)
	if err != nil {
		return err
	}
	// Only the newest success counts: after off and on, a node is on.
	if i := slices.IndexFunc(events, func(e fencing.Event) bool { return e.Status == fencing.Success }); i >= 0 && events[i].Action == action {
		if age := time.Since(events[i].Time()); age >= 0 && age < tolerance {
			return nil
		}
	}
	since := fencing.Next(events)
	if _, err := c.daemon(ctx, &client.Request{Verb: client.VerbFence, Node: c.arg, Action: action}); err != nil {
		return err
	}
	for {
		events, err := c.events(ctx, c.arg)
		if err != nil && ctx.Err() == nil {
			return err
		}
		for _, e := range events {
			switch {
			case !e.Ends(c.arg, action, since):
			case e.Does(action):
				return nil
			case e.Status == fencing.Failed:
				return exitcode.Errorf(exitcode.Error, "%s %s failed: %s", c.verb(), c.arg, e.Reason)
			default:
				return exitcode.Errorf(exitcode.Error, "%s %s was overtaken by %s of it by %s, which %s of %s wanted: look whether it is as you want it, and ask again if not", c.verb(), c.arg, e.Verb(), e.Delegate, e.Client, e.Origin)
			}
		}
		select {
		case <-ctx.Done():
			return exitcode.Errorf(exitcode.Timeout, "%s %s has not ended within %s, and may still: see stonith_admin --history %s", c.verb(), c.arg, c.timeout, c.arg)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// verb is the long name of the command.
func (c *stonithCall) verb() string {
	return map[byte]string{'F': "--fence", 'U': "--unfence", 'B': "--reboot", 'C': "--confirm", 'R': "--register", 'D': "--deregister",
		'r': "--register-level", 'd': "--deregister-level"}[c.command]
}
