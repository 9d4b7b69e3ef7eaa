package daemon

import (
	"fmt"
	"io"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// NewTimingCommand returns "quorate timing".
func NewTimingCommand(env *cli.Env) *cobra.Command {
	var keepalive, deadtime, measure time.Duration
	var watchdog bool
	dir := paths.Config
	c := &cobra.Command{
		Use:   "timing [--keepalive TIME --deadtime TIME [--watchdog]] [--measure TIME]",
		Short: "the time budget that keepalive and deadtime leave",
		Long: `timing prints the periods that follow from keepalive and deadtime, of ha.cf or as
given: how long a node's lease lasts, how much of deadtime is left to stop
resources, and when another node takes over. Values that cannot work are refused.
It warns if this machine pauses for longer than the timers allow.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if measure < 0 {
				return &exitcode.Exit{Code: exitcode.Usage, Err: fmt.Errorf("--measure %v is negative: give a time such as 10m", measure)}
			}
			var t agree.Timing
			var err error
			if cmd.Flags().Changed("deadtime") || cmd.Flags().Changed("keepalive") {
				t, err = agree.NewTiming(agree.TimingOptions{Keepalive: keepalive, Deadtime: deadtime, Watchdog: watchdog})
			} else {
				t, err = timingOf(dir, env.Stderr)
			}
			if err != nil {
				return &exitcode.Exit{Code: exitcode.Config, Err: err}
			}
			if err := printTiming(env.Stdout, t); err != nil {
				return err
			}
			if t.Deadtime < time.Second && !cmd.Flags().Changed("measure") {
				measure = time.Second
			}
			printPauses(cmd.Context(), env, t, measure)
			return nil
		},
	}
	f := c.Flags()
	f.DurationVar(&keepalive, "keepalive", hacf.DefaultKeepalive, "interval of heartbeats")
	f.DurationVar(&deadtime, "deadtime", hacf.DefaultDeadtime, "silence after which a node is dead")
	f.DurationVar(&measure, "measure", 0, "how long to measure this machine's pauses (default 1s below a deadtime of 1s)")
	f.BoolVar(&watchdog, "watchdog", false, "with a watchdog")
	f.StringVar(&dir, "config-dir", dir, "directory of ha.cf")
	return c
}

// timingOf reads the timers of an ha.cf; which node reads it does not matter.
// It prints the file's warnings, which otherwise only a starting daemon logs.
func timingOf(dir string, warnings io.Writer) (agree.Timing, error) {
	file := filepath.Join(dir, "ha.cf")
	f, err := bounded.Open(file)
	if err != nil {
		return agree.Timing{}, hacf.OpenError("config", file, hacf.Sample, err)
	}
	defer f.Close()
	conf, remarks, err := hacf.Parse(f, file)
	if err != nil {
		return agree.Timing{}, err
	}
	for _, r := range remarks {
		if r.Severity == diag.Warning {
			fmt.Fprintln(warnings, r)
		}
	}
	return newTiming(conf)
}

// printTiming prints the budget as a table and in words.
func printTiming(w io.Writer, t agree.Timing) error {
	tw := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	row := func(name, sign string, d time.Duration, what string) {
		fmt.Fprintf(tw, "%s\t%s\t%v\t%s\n", name, sign, d, what)
	}
	row("keepalive", "", t.Keepalive, "as configured")
	row("deadtime", "", t.Deadtime, "as configured: silence after which a node is dead")
	row("beat", "k", t.Beat, "interval between heartbeats")
	row("echo age", "a", t.EchoAge, "how late the acknowledgement of a heartbeat may be")
	row("lease", "L", t.Lease, "how long resources may run after the last heartbeat that a quorum acknowledged")
	row("stop bound", "S", t.StopBound, "from the end of the lease until everything is released")
	if t.Watchdog > 0 {
		row("watchdog", "W", t.Watchdog, "from its last pet until it fires")
	}
	row("takeover", "T", t.Takeover, "from the last acknowledgement until another node takes over")
	if q := t.Quick; q.Takeover > 0 {
		row("address lease", "", q.Lease, "L for addresses that no service needs")
		row("address takeover", "", q.Takeover, "T for them: address_deadtime")
		row("address pause", "", q.Lease-2*t.Beat, "how long a node may stand still and keep them")
	}
	row("drift", "", t.Drift(), fmt.Sprintf("of it for clocks that differ in their rates by %g %%", agree.MaxDrift*100))
	row("left", "", t.Slack(), "T - (L + S)(1 + drift): for timers that fire late")
	row("pause", "", t.PauseLimit(), "L - 2k: how long a node may stand still and keep its lease")
	row("lifetime", "", time.Duration(addressLifetime(t, 0))*time.Second, "of an address in the kernel, should daemon and guard both be gone")
	if err := tw.Flush(); err != nil {
		return err
	}
	if over := lifetimeOver(t); over > 0 {
		fmt.Fprintf(w, "An address may outlast the takeover by up to %v if daemon and guard are both gone: the kernel counts in whole seconds.\n", over)
	}
	if t.Quick.Takeover > 0 {
		fmt.Fprintln(w, "Addresses that no service needs have a shorter lifetime, which follows address_deadtime.")
	}
	if s := t.Warning(); s != "" {
		fmt.Fprintln(w, "Warning:", s)
	}
	return nil
}

// lifetimeOver is by how much an address may outlast the takeover when daemon
// and guard are gone, 0: not at all.
func lifetimeOver(t agree.Timing) time.Duration {
	return max(0, time.Duration(addressLifetime(t, 0))*time.Second+kernelSlack+t.EchoAge-t.Takeover)
}
