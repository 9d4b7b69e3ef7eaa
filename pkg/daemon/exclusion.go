package daemon

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/daemon/guard"
)

// guaranteed is the word for exclusion without a missing condition.
const guaranteed = agree.Guaranteed

// exclusion is "guaranteed", or names every condition that is known to be
// missing; layer is what the membership layer says.
func (d *Daemon) exclusion(layer string) string {
	text := d.setUpExclusion(layer)
	for _, why := range slices.Concat(d.node.Unguarded(), d.node.Lingering(), d.node.StorageFenced()) {
		if text == guaranteed {
			text = "not guaranteed: " + why
		} else {
			text += "; " + why
		}
	}
	return text
}

// setUpExclusion is what the set-up and the guard of this node allow to say.
func (d *Daemon) setUpExclusion(layer string) string {
	if d.node.Fencing() { // what has no enforced deadline waits for a device or an administrator
		return guarantee(guaranteed, d.guard.Missing(), "")
	}
	noReset := notEnforced(d.info.conf.Watchdog, d.opts.NoWatchdog, d.watchdog)
	if d.info.conf.NoSysrqReset && d.watchdog == nil {
		noReset = "not enforced: no watchdog is in use and sysrq_reset is off, so this node cannot reset itself if a stop hangs"
	}
	if d.node.OnlyAddresses() {
		noReset = ""
	}
	return guarantee(layer, d.guard.Missing(), noReset)
}

// resetProblems are the sentences of the status about what may keep this node from being reset.
func (d *Daemon) resetProblems() (out []string) {
	if d.opts.NoWatchdog && d.info.conf.Watchdog != "" && d.node.Fencing() {
		out = append(out, cmp.Or(notEnforced(d.info.conf.Watchdog, true, nil), "the watchdog "+d.info.conf.Watchdog+" is not used (--no-watchdog)"))
	}
	if path := d.info.conf.Watchdog; path != "" && !d.opts.NoWatchdog && d.watchdog == nil {
		out = append(out, fmt.Sprintf("the watchdog %s of %s cannot be used, so the next start will fail: fix what the log names, then run quorate restart", path, d.opts.Self))
	}
	for _, hook := range []string{guard.ResetFile, guard.StandIn} {
		if os.Getenv(hook) != "" {
			out = append(out, fmt.Sprintf("the test hook %s is set for the daemon of %s, so the machine may not really be reset: unset it and restart the daemon", hook, d.opts.Self))
		}
	}
	return out
}

// twins names the peers of which a second machine is heard.
func twins(peers []ccm.PeerStatus) (names []string) {
	for _, p := range peers {
		if p.Twin != "" {
			names = append(names, p.Name+" (from "+p.Twin+")")
		}
	}
	return names
}

// guarantee joins what the membership layer says
// with why there is no guard, and with why nothing resets this node ("": there
// is, something does).
func guarantee(layer, noGuard, noReset string) string {
	var missing []string
	if layer != guaranteed {
		missing = append(missing, strings.TrimPrefix(layer, "not guaranteed: "))
	}
	if noGuard != "" {
		missing = append(missing, noGuard+", nobody lets go if the daemon dies")
	}
	if noReset != "" {
		missing = append(missing, noReset)
	}
	if len(missing) == 0 {
		return guaranteed
	}
	return "not guaranteed: " + strings.Join(missing, "; ")
}

// notEnforced says why nothing resets this node when something does not let go,
// or "".
func notEnforced(configured string, off bool, w *guard.Watchdog) string {
	if len(guard.Resets(w)) > 0 {
		return ""
	}
	dog := "no watchdog is configured"
	switch {
	case configured != "" && off:
		dog = fmt.Sprintf("the watchdog %s is not used (--no-watchdog)", configured)
	case configured != "" && w == nil:
		dog = fmt.Sprintf("the watchdog %s cannot be used", configured)
	case w != nil && w.Stands:
		dog = w.Path + " only stands in for a watchdog"
	}
	return "not enforced: " + dog + " and sysrq is not allowed, so this node cannot reset itself if a stop hangs"
}
