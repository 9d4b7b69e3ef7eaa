package controller

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// planner is what a node knows of its runs of the policy engine, across views.
type planner struct {
	// cancel ends the newest run.
	cancel *atomic.Bool
	// config is the configuration that the newest run was given.
	config *cib.Element
}

// Run runs the policy engine, on any goroutine. The decision and the error are for
// [Machine.Scheduled]. A panic is an error: the next DC would meet it too.
func (e Schedule) Run() (res *pengine.Result, d Decision, err error) {
	defer func() {
		if p := recover(); p != nil {
			res, d, err = nil, Decision{}, fmt.Errorf("the policy engine failed: %v", p)
		}
	}()
	res, err = pengine.Schedule(e.Root, e.At, pengine.Options{TransitionID: e.TransitionID, LocalOnly: true, Cancel: e.cancel})
	if err != nil {
		return nil, d, err
	}
	return res, Decide(e, res), nil
}

// How long a superseded run may go on. Once its answer would be used all the same (see
// maxIgnored), only a new configuration ends it, and its time doubles with each run: a
// stream of changes cannot starve the engine, and an undone mistake does not block it.
const (
	supersededGrace = 100 * time.Millisecond
	stubbornGrace   = 2 * time.Second
)

// begin returns the flag that cancels a new run. A run for an earlier view ends.
func (p *planner) begin(config *cib.Element) *atomic.Bool {
	if p.cancel != nil {
		p.cancel.Store(true)
	}
	p.cancel, p.config = new(atomic.Bool), config
	return p.cancel
}

// cancelSuperseded ends the run under way if its answer is no longer worth waiting for.
func (m *Machine) cancelSuperseded() {
	d, grace := m.dc, supersededGrace
	if d.ignored >= maxIgnored {
		if m.planner.config == m.config {
			return
		}
		grace = stubbornGrace << min(d.ignored-maxIgnored, 16)
	}
	if d.wanted != "" && m.now.Sub(d.scheduled) >= grace {
		m.planner.cancel.Store(true)
	}
}

// stalledAttribute, in the status of the DC, says why the cluster makes no progress.
const stalledAttribute = "#stalled"

// stalled logs a sentence once and keeps it in the status; "" takes it back.
func (m *Machine) stalled(text string) {
	n := m.dc.byName(m.cfg.Self)
	if n == nil || n.attrs[stalledAttribute] == text {
		return
	}
	if delete(n.attrs, stalledAttribute); text != "" {
		n.attrs[stalledAttribute] = text
		m.warn("pengine", "%s", text)
	}
	m.touched(n)
}

// stuckSentence names the first actions that wait for ever, or is "" if there are none.
func stuckSentence(stuck []*pengine.GraphAction) string {
	if len(stuck) == 0 {
		return ""
	}
	var names []string
	for _, a := range stuck {
		if a.Kind != pengine.PseudoEvent && a.Operation != "monitor" && len(names) < 5 {
			names = append(names, a.Key+" on "+a.Node)
		}
	}
	if len(names) == 0 {
		names = []string{stuck[0].Key}
	}
	return "a transition cannot progress because its orderings form a loop; waiting: " + strings.Join(names, ", ") + "; crm_verify -L names the constraints"
}
