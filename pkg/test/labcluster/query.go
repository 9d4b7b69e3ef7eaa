package labcluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Output runs a command on a machine and returns what it prints, trimmed. An exit code other than 0 is an error.
func (c *Cluster) Output(ctx context.Context, patience time.Duration, name string, argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	res, err := c.Nodes[name].Exec(ctx, argv...)
	if err != nil {
		return "", err
	}
	if res.Code != 0 {
		line := strings.TrimPrefix(strings.Join(argv, " "), Program+" ")
		return "", fmt.Errorf("%.200s on %s ends with code %d: %s", line, name, res.Code, bytes.TrimSpace(append(res.Stdout, res.Stderr...)))
	}
	return string(bytes.TrimSpace(res.Stdout)), nil
}

// Ask is Output for a command of [Program] that answers at once.
func (c *Cluster) Ask(ctx context.Context, name string, args ...string) (string, error) {
	return c.Output(ctx, 10*time.Second, name, append([]string{Program}, args...)...)
}

// SaveEvidence puts the CIB and the status that each daemon shows beside its log.
func (c *Cluster) SaveEvidence(ctx context.Context) {
	for name := range c.Daemons {
		for file, args := range map[string][]string{"cib.xml": {"cibadmin", "-Q"}, "crm_mon.txt": {"crm_mon", "-1", "-f"}} {
			text, err := c.Ask(ctx, name, args...)
			if err != nil {
				text = err.Error()
			}
			// What cannot be kept is no second failure.
			_ = os.WriteFile(filepath.Join(c.Nodes[name].Dir(), file), []byte(text+"\n"), 0o644)
		}
	}
}

// Wait says how to poll for a state.
type Wait struct {
	Patience, Every time.Duration
	// Slowest, if set, lets the time between two looks grow from Every to this, by the time that the
	// looks have taken. Looks that start programs would otherwise take the processors from the daemons.
	Slowest time.Duration
	// Abort, if set, is called after each look that failed, and ends the wait with its error.
	Abort func() error
}

// Until polls until look is satisfied. What look saw last goes into the error.
func (w Wait) Until(ctx context.Context, what string, look func() (ok bool, seen string)) error {
	deadline := time.Now().Add(w.Patience)
	tick := time.NewTicker(w.Every)
	defer tick.Stop()
	var spent time.Duration
	for {
		began := time.Now()
		ok, seen := look()
		if ok {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if w.Abort != nil {
			if err := w.Abort(); err != nil {
				return fmt.Errorf("%s: %w", what, err)
			}
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s: not reached within %v; at the end: %s", what, w.Patience, seen)
		}
		if spent += time.Since(began); w.Slowest > 0 && spent > w.Every {
			tick.Reset(min(spent, w.Slowest))
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
