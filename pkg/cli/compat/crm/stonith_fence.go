package crm

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat"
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
	return c.cluster().Do(ctx, c.arg, action, c.verb()+" "+c.arg)
}

// verb is the long name of the command.
func (c *stonithCall) verb() string {
	return map[byte]string{'F': "--fence", 'U': "--unfence", 'B': "--reboot", 'C': "--confirm", 'R': "--register", 'D': "--deregister",
		'r': "--register-level", 'd': "--deregister-level"}[c.command]
}
