package agents

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/probe"
)

// newTrack makes the agent that keeps the result of a script or a check, or the state of an
// interface, in a node attribute.
func newTrack() *standard {
	return &standard{
		separate: true,
		meta: metaData{
			name: "Track", shortdesc: "Tracks a script, an interface or a check",
			longdesc: "Every monitor runs a script, looks at an interface or makes a check, and sets a node attribute to ok or failed for location rules to use. The attribute is unset until the first result, so rules should ban where it is not ok. The resource itself does not fail. Run it as a clone.",
			params: append([]metaParam{
				{name: "name", typ: "string", required: true, unique: true, shortdesc: "Attribute name"},
				{name: "script", typ: "string", shortdesc: "Shell command that has to exit with 0"},
				{name: "interface", typ: "string", shortdesc: "Interface that has to be up and have carrier"},
				{name: "script_timeout", typ: "time", def: "10s", shortdesc: "Time after which the script or check counts as failed"},
				{name: "rise", typ: "integer", def: "1", shortdesc: "Successes in a row that change failed to ok"},
				{name: "fall", typ: "integer", def: "1", shortdesc: "Failures in a row that change ok to failed"},
			}, trackCheckParams...),
			actions: usualActions("30s", "20s", "30s", "2s"),
		},
		check: func(c *request) error {
			if c.str("check") != "" {
				_, err := trackedCheck(c)
				return err
			}
			if (c.str("script") == "") == (c.str("interface") == "") {
				return badSpec("one of script, interface and check is needed")
			}
			return nil
		},
		actions: map[string]action{
			"start": func(ctx context.Context, c *request) error { return track(ctx, c, "") },
			"stop": func(_ context.Context, c *request) error {
				delay := atOnce
				if state, _, _ := readState(stateFileIn(c, "Track")); strings.HasPrefix(state, "ok ") && c.str("check") != steadyCheck {
					delay = passLingers
				}
				c.setTracked("", delay)
				return errors.Join(dropState(sinceFile(c, c.str("name"))), dropState(stateFileIn(c, "Track")))
			},
			"monitor": func(ctx context.Context, c *request) error {
				state, on, err := readState(stateFileIn(c, "Track"))
				switch {
				case err != nil:
					return err
				case !on:
					return errNotRunning
				case c.Params["CRM_meta_is_managed"] == "false" && c.Params["CRM_meta_interval"] == "0" && strings.HasPrefix(state, "ok "):
					// No monitor would correct a failure that a probe finds in maintenance before that ends.
					c.setTracked("ok", atOnce)
					return nil
				}
				return track(ctx, c, state)
			},
		},
	}
}

// TrackErrorPrefix and the name of a tracked attribute name another one, with the error by which it last became "failed".
const TrackErrorPrefix = "#error-"

// A pass outlasts a stop for a moment. Track stops as soon as the lease ends, and if that
// returns before a takeover, the resources that need the pass are to stay where they are.
const passLingers, atOnce = "10s", "0s"

func (c *request) setTracked(value, delay string) {
	if c.setDampened != nil {
		c.setDampened(c.str("name"), value, delay)
	} else if c.SetAttribute != nil {
		c.SetAttribute(c.str("name"), value)
	}
}

// lateBy is how much later than its interval a monitor may come before the last result is outdated.
// It also bounds the repetitions that follow, which must fit into the monitor's timeout.
const lateBy = 3 * time.Second

// outdated reports whether monitors have paused since a result, as they do in maintenance.
func outdated(c *request, tested time.Duration) bool {
	interval, _ := strconv.Atoi(c.Params["CRM_meta_interval"]) // a probe has none
	return interval > 0 && tested > 0 && sinceBoot()-tested > time.Duration(interval)*time.Millisecond+lateBy
}

// track tests once. state is the attribute's value, the number of results in a row that have
// contradicted it, and the time of the last; it is empty at the start, when the first result decides.
func track(ctx context.Context, c *request, state string) error {
	value, against := "", 0
	var tested time.Duration
	_, _ = fmt.Sscan(state, &value, &against, &tested)
	result, needed := "ok", c.num("rise")
	paused, begun := value == "ok" && outdated(c, tested), time.Now()
	if paused {
		_ = noteSince(c, false) // at worst a failback comes early
	}
	err := testTracked(ctx, c)
	if paused {
		// The old pass must not outlive this monitor, and one failure must not evict an owner.
		for n := 1; err != nil && n < c.num("fall") && time.Since(begun) < lateBy; n++ {
			err = testTracked(ctx, c)
		}
		value = ""
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		result, needed = "failed", c.num("fall")
	}
	if err != nil && value != result {
		c.info("%v", err)
	}
	if against++; value == "" || value == result || against >= needed {
		value, against = result, 0
	}
	if err := noteSince(c, value == "ok" || c.str("check") == steadyCheck); err != nil {
		c.info("%v", err) // it only delays a failback
	}
	if err := writeState(stateFileIn(c, "Track"), fmt.Sprintf("%s %d %d", value, against, sinceBoot())); err != nil && state == "" {
		return err
	} else if err != nil {
		// A failed monitor would take the resources that need this check from a healthy node.
		c.info("results cannot be counted, so each one decides: %v", err)
		value = result
	}
	if err != nil && value == "failed" && !strings.HasPrefix(state, value) && c.str("check") != steadyCheck && c.SetAttribute != nil {
		c.SetAttribute(TrackErrorPrefix+c.str("name"), fmt.Sprintf("%.200s", strings.Join(strings.Fields(err.Error()), " ")))
	}
	c.setTracked(value, atOnce)
	return nil
}

func testTracked(ctx context.Context, c *request) error {
	if c.str("check") != "" {
		test, err := trackedCheck(c)
		if err != nil {
			return err
		}
		return test(ctx)
	}
	if name := c.str("interface"); name != "" {
		if link, err := netlink.LinkByName(name); err != nil || link.Attrs().Flags&net.FlagRunning == 0 {
			return fmt.Errorf("interface %s is missing, down or without carrier", name)
		}
		return nil
	}
	run, err := probe.New(probe.Spec{Kind: probe.External, Shell: true, Command: c.str("script"), Timeout: c.seconds("script_timeout")})
	if err != nil {
		return err
	}
	return run(ctx).Err
}
