package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/test/workload"
)

// Service is what a partition did to a service that stops slowly. Times are in
// milliseconds.
type Service struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Stopped and Started count from the partition: to the last write on From, and
	// to the first on To.
	Stopped float64 `json:"stopped_ms"`
	Started float64 `json:"started_ms"`
	// TwoWriters is for how long both nodes wrote.
	TwoWriters float64 `json:"two_writers_ms"`
}

var slowService = workload.Writer{ID: "database", StopSeconds: 3, ReleaseTimeout: 6 * time.Second}

// partitionService adds a service whose stop takes seconds and disconnects its
// node. The stop must run to its end before another node starts the service.
func (c *cluster) partitionService(ctx context.Context, r *Report) error {
	c.chapter("Fault 7: a partition isolates a service that stops slowly")
	if res, err := c.Nodes[client].Exec(ctx, "/bin/bash", "-c", `[ "$EPOCHREALTIME" ] && setsid -f true`); err != nil || res.Code != 0 {
		c.tell(time.Now(), "skipped: the service is a script that needs bash 5 and util-linux")
		return ctx.Err()
	}
	if err := c.addService(ctx); err != nil {
		return err
	}
	at, err := c.fault(ctx, "partition")
	if err != nil {
		return err
	}
	if err := c.Nodes[preferred].Cut(); err != nil {
		return err
	}
	c.tell(at, "%s loses its network but can still write to the shared disk", preferred)
	elsewhere := func(name string) bool { return name != preferred }
	to, moved, err := c.owner(ctx, "the address on another node", elsewhere)
	if err != nil {
		return err
	}
	c.tell(moved, "%s is on %s after %.0f ms: it does not wait for the service", floating, to, ms(moved.Sub(at)))
	runs, err := c.writing(ctx, "the service on another node", elsewhere)
	if err != nil {
		return err
	}
	old, next := runs[len(runs)-2], runs[len(runs)-1]
	r.Service = &Service{From: old.Node, To: next.Node, Stopped: ms(old.Last.Sub(at)), Started: ms(next.First.Sub(at)), TwoWriters: ms(workload.Overlap(runs))}
	if r.Service.TwoWriters > 0 || old.Phase != workload.Stopped {
		return fmt.Errorf("the service had not stopped cleanly before its takeover: %v", runs)
	}
	c.tell(old.Last, "%s has stopped cleanly on %s after %.0f ms", slowService.ID, old.Node, r.Service.Stopped)
	c.tell(next.First, "%s writes on %s after %.0f ms; two writers for %.0f ms", slowService.ID, next.Node, r.Service.Started, r.Service.TwoWriters)
	if err := c.Nodes[preferred].Mend(); err != nil {
		return err
	}
	back, err := c.owned(ctx, "the address back on "+preferred, only(preferred))
	if err != nil {
		return err
	}
	c.tell(back, "%s is connected again, and %s moves back", preferred, floating)
	return nil
}

// addService starts the service on the preferred node.
func (c *cluster) addService(ctx context.Context) error {
	for _, n := range c.Nodes {
		if err := workload.Install(n); err != nil {
			return err
		}
	}
	change := fmt.Sprintf(`<configuration><resources>%s</resources><constraints><rsc_location id="home" rsc="%s" node="%s" score="100"/></constraints></configuration>`,
		slowService.XML(), slowService.ID, preferred)
	if _, err := c.Ask(ctx, preferred, "cibadmin", "-M", "-c", "-o", "configuration", "-X", change); err != nil {
		return err
	}
	if _, err := c.writing(ctx, "the service on "+preferred, func(name string) bool { return name == preferred }); err != nil {
		return err
	}
	c.tell(time.Now(), "%s writes on %s; its stop takes %d s, and release-timeout allows %v",
		slowService.ID, preferred, slowService.StopSeconds, slowService.ReleaseTimeout)
	return nil
}

// writing waits until the service writes on a suitable node and returns all its runs.
func (c *cluster) writing(ctx context.Context, what string, suits func(name string) bool) (runs []workload.Run, err error) {
	now := time.Now()
	err = c.until(ctx, what, func(context.Context) (bool, string) {
		var err error
		if runs, err = c.disk.Runs(slowService.ID); err != nil {
			return false, err.Error()
		}
		run, ok := workload.Current(runs, now)
		return ok && suits(run.Node), fmt.Sprint(runs)
	})
	return runs, err
}
