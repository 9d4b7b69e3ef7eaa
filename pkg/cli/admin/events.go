package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health/events"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/plain"
)

const followEvery = 500 * time.Millisecond

// event is an entry with the line that the text form prints.
type event struct {
	events.Entry
	Text string `json:"text"`
}

// eventReader returns each entry once, and again when it is updated.
type eventReader struct {
	env      *cli.Env
	stateDir string
	seen     events.Revisions
	offline  bool
}

// NewEvents returns "quorate events".
func NewEvents(env *cli.Env) *cobra.Command {
	r := &eventReader{env: env}
	c := &cobra.Command{Use: "events", Short: "list what the cluster did, and why", Args: cobra.NoArgs,
		Long: `events prints one line for each incident: what the cluster did, how long that took
once it had noticed, and the cause. Every node keeps the last 1000, and they can be
read while the daemon is down. With --follow, --json prints one object a line.`}
	f := c.Flags()
	follow := f.BoolP("follow", "f", false, "keep printing new events")
	limit := f.UintP("lines", "n", 50, "print the last `N` events; 0 prints all")
	f.StringVar(&r.stateDir, "state-dir", paths.State, "state directory, if the daemon is down")
	queryCommand(env, c, func(ctx context.Context, _ []string) ([]event, error) { return r.next(ctx, *limit) }, printEvents, nil)
	once := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !*follow {
			return once(c, args)
		}
		asJSON, _ := f.GetBool("json")
		return r.follow(c.Context(), *limit, asJSON)
	}
	return c
}

func (r *eventReader) next(ctx context.Context, limit uint) ([]event, error) {
	all, err := query[[]events.Entry](ctx, r.env, client.Request{Verb: client.VerbEvents})
	if daemonDown(err) && !r.offline {
		fmt.Fprintln(r.env.Stderr, "The daemon does not answer; newer events may be on other nodes.")
	}
	if r.offline = daemonDown(err); r.offline {
		var log *events.Log
		log, err = events.Open(r.stateDir)
		all = log.Entries()
	}
	list := []event{}
	for _, e := range r.seen.Missing(all) {
		list = append(list, event{e, e.String()})
	}
	if r.seen = events.RevisionsOf(all); limit > 0 && uint(len(list)) > limit {
		list = list[uint(len(list))-limit:]
	}
	return list, err
}

func (r *eventReader) follow(ctx context.Context, limit uint, asJSON bool) error {
	enc := json.NewEncoder(r.env.Stdout)
	enc.SetEscapeHTML(false)
	for ; ctx.Err() == nil; time.Sleep(followEvery) {
		list, err := r.next(ctx, limit)
		if err != nil {
			return err
		}
		if limit = 0; !asJSON {
			printEvents(r.env.Stdout, list)
			continue
		}
		for _, e := range list {
			if err := enc.Encode(e); err != nil {
				return err
			}
		}
	}
	return nil
}

func printEvents(w io.Writer, list []event) {
	for _, e := range list {
		fmt.Fprintf(w, "%s  %s\n", e.Time.Local().Format(time.DateTime), plain.Line(e.Text))
	}
}
