package edit

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Hazards has the daemon judge an edit without making it. With probe it also asks the network whether
// new addresses are free. The report is nil if the edit cannot be made now; the edit itself then says why.
func Hazards(ctx context.Context, c *client.Client, op cib.Op, probe bool) (report *hazard.Report, _ error) {
	op.Expect = "" // the edit is refused if the configuration has moved, and is then judged again
	r, err := c.Do(ctx, &client.Request{Verb: access.VerbTryEdit, Edit: cib.EncodeOp(op), Probe: probe})
	switch {
	case r == nil:
		return nil, err
	case len(r.Data) == 0:
		return nil, nil
	}
	if err := json.Unmarshal(r.Data, &report); err != nil {
		return nil, fmt.Errorf("answer of the cluster daemon to %q: %w", access.VerbTryEdit, err)
	}
	return report, nil
}

// Review adds the objections that only the running cluster can raise. Its report is that of [Hazards].
func (p *Proposal) Review(ctx context.Context, c *client.Client, probe bool) (*hazard.Report, error) {
	if p.Plan == nil {
		return nil, nil
	}
	if err := p.CheckFitness(ctx, c); err != nil {
		return nil, err
	}
	report, err := Hazards(ctx, c, p.Plan.Op(""), probe)
	if report != nil {
		p.Objections = append(p.Objections, report.Hazards...)
		p.objectToOutages(p.Plan.Result, report.Outages)
		p.judge(report.Misfits)
	}
	return report, err
}

// contentionBound ends the attempts at a change while a program edits the configuration without a pause.
const contentionBound = 5 * time.Minute

// Attempts repeats a change that has lost against another one. Each loss means that somebody else
// has got through, so any number of simultaneous changes end. The zero value is ready.
type Attempts struct {
	lost  int
	since time.Time
}

// Again reports, after a pause, whether a change that has ended with err is to be worked out anew.
func (a *Attempts) Again(ctx context.Context, err error) bool {
	if exitcode.Of(err) != cib.ExitCode(cib.ErrMoved) {
		return false
	}
	if a.lost++; a.lost == 1 {
		a.since = time.Now()
	}
	select { // at random, or the losers would meet again
	case <-time.After(rand.N(time.Duration(min(a.lost, 10)) * 100 * time.Millisecond)):
		return time.Since(a.since) < contentionBound
	case <-ctx.Done():
		return false
	}
}
