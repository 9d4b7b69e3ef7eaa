package alert

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/finding"
)

const (
	// turn is how long a node leaves a message to each node whose name is lower.
	turn = 3 * time.Second
	// maxQueue is how many messages wait for one target, maxTold how many deliveries are remembered.
	maxQueue = 100
	maxTold  = 2 * maxQueue
)

// retries are the pauses after a node's failed attempts; then it gives the message up.
var retries = []time.Duration{10 * time.Second, 30 * time.Second, time.Minute, 3 * time.Minute, 5 * time.Minute, 10 * time.Minute}

// Claim is what one courier says to the others about a message.
type Claim struct {
	Alert string `json:"alert"`
	ID    string `json:"id"`
	// Told: it has been delivered. Otherwise the sender is about to try.
	Told bool `json:"told,omitempty"`
	// Recovered: the sender had failed before, so it was the receiver that was out of order.
	Recovered bool `json:"recovered,omitempty"`
}

// Answer is what a courier knows of a claimed message.
type Answer struct {
	Told bool `json:"told,omitempty"`
	Busy bool `json:"busy,omitempty"`
	// Open are the faults that it knows the receiver to have been told of last, perhaps in another partition.
	Open finding.List `json:"open,omitempty"`
}

// Courier delivers the messages that no other node of the partition does.
//
// The node with the lowest name tries at once, and each other one a turn later. Before every
// attempt a node asks the others whether they have delivered the message or are at it. So a
// node that dies or cannot deliver delays a message, but does not lose it.
// Post and Hear never block.
type Courier struct {
	// Rank is how many nodes of the partition have a lower name than this one.
	Rank func() int
	// Ask puts a claim to the other nodes, and returns the answers that come in time.
	Ask     func(context.Context, Claim) []Answer
	Deliver func(context.Context, Target, Message) error
	Log     *slog.Logger

	mu    sync.Mutex
	lanes map[string]*lane
}

// lane is the state of one target, so that a slow one holds up no other.
type lane struct {
	target  Target
	stop    context.CancelFunc
	wake    chan struct{}
	queue   []*parcel
	told    []string
	busy    string
	failure error
	open    finding.List
}

type parcel struct {
	Message
	due      time.Time
	attempts int
}

// Configure replaces the targets. Their work ends with ctx.
func (c *Courier) Configure(ctx context.Context, targets []Target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.lanes
	c.lanes = map[string]*lane{}
	for _, t := range targets {
		l := old[t.Name]
		if l == nil {
			work, stop := context.WithCancel(ctx)
			l = &lane{target: t, stop: stop, wake: make(chan struct{}, 1)}
			go c.run(work, l)
		} else if l.target != t { // what waits goes to the corrected target
			l.target, l.failure = t, nil
		}
		delete(old, t.Name)
		c.lanes[t.Name] = l
	}
	for _, l := range old {
		l.stop()
	}
}

// Post queues a message for every target.
func (c *Courier) Post(m Message) { c.post(m, func(Target) bool { return true }) }

// Remind queues a health that has been told already, for the targets that would forget it.
func (c *Courier) Remind(m Message) { c.post(m, Target.Reminded) }

func (c *Courier) post(m Message, wanted func(Target) bool) {
	due := time.Now().Add(time.Duration(c.Rank()) * turn)
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, l := range c.lanes {
		if !wanted(l.target) || slices.Contains(l.told, m.ID) || slices.ContainsFunc(l.queue, func(p *parcel) bool { return p.ID == m.ID }) {
			continue
		}
		if m.Kind == AboutHealth { // an outdated health must not arrive after the present one
			l.queue = slices.DeleteFunc(l.queue, func(p *parcel) bool { return p.Kind == AboutHealth })
		}
		if len(l.queue) >= maxQueue {
			c.Log.Warn(fmt.Sprintf("alert %s: %d messages wait, so this node drops the oldest: %s", name, maxQueue, l.queue[0].Subject))
			l.queue = slices.Delete(l.queue, 0, 1)
		}
		l.queue = append(l.queue, &parcel{Message: m, due: due})
		select {
		case l.wake <- struct{}{}:
		default:
		}
	}
}

// Hear answers the claim of another node.
func (c *Courier) Hear(claim Claim) Answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.lanes[claim.Alert]
	if l == nil {
		return Answer{}
	}
	if claim.Told {
		if i := slices.IndexFunc(l.queue, func(p *parcel) bool { return p.ID == claim.ID }); i >= 0 {
			l.remember(l.queue[i].Message)
		}
		l.delivered(claim.ID)
	}
	if claim.Recovered {
		l.failure = nil
	}
	return Answer{Told: slices.Contains(l.told, claim.ID), Busy: l.busy == claim.ID, Open: l.open}
}

// Test makes one attempt from this node, whatever the others do.
func (c *Courier) Test(ctx context.Context, t Target, m Message) error {
	err := c.Deliver(ctx, t, m)
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.lanes[t.Name]; l != nil {
		l.failure = err
	}
	return err
}

// Failure returns why this node's last attempt for a target failed, or nil.
func (c *Courier) Failure(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.lanes[name]; l != nil {
		return l.failure
	}
	return nil
}

// remember notes the faults of a message that has been delivered. They are cut short, because they go into answers.
func (l *lane) remember(m Message) {
	if m.Kind != AboutHealth {
		return
	}
	l.open = nil
	for _, f := range m.Findings {
		f.Text, f.Remedy, f.Operations = line(f.Text, subjectWidth), "", nil
		l.open = append(l.open, f)
	}
}

// resolved returns the faults that the receiver has been told of by any node, and that a health no longer has.
func resolved(m Message, answers []Answer) (out finding.List) {
	for _, a := range answers {
		for _, f := range a.Open {
			same := func(g finding.Finding) bool {
				return f.Level == g.Level && f.Code == g.Code && f.Cause == g.Cause && f.Subject == g.Subject && f.Object == g.Object
			}
			if m.Kind == AboutHealth && !slices.ContainsFunc(m.Findings, same) && !slices.ContainsFunc(out, same) {
				out = append(out, f)
			}
		}
	}
	return out
}

func (l *lane) drop(id string) {
	l.queue = slices.DeleteFunc(l.queue, func(p *parcel) bool { return p.ID == id })
}

func (l *lane) delivered(id string) {
	l.drop(id)
	if !slices.Contains(l.told, id) {
		l.told = append(l.told[max(0, len(l.told)+1-maxTold):], id)
	}
}

func (c *Courier) run(ctx context.Context, l *lane) {
	for ctx.Err() == nil {
		p, t, later := c.next(l)
		if p != nil {
			c.attempt(ctx, l, t, p)
			continue
		}
		select {
		case <-ctx.Done():
		case <-l.wake:
		case <-later:
		}
	}
}

// next takes up the message that is due, or tells when one will be.
func (c *Courier) next(l *lane) (p *parcel, t Target, later <-chan time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.busy = ""; len(l.queue) == 0 {
		return nil, t, nil
	}
	p = slices.MinFunc(l.queue, func(a, b *parcel) int { return a.due.Compare(b.due) })
	if wait := time.Until(p.due); wait > 0 {
		return nil, t, time.After(wait)
	}
	l.busy = p.ID
	return p, l.target, nil
}

func (c *Courier) attempt(ctx context.Context, l *lane, t Target, p *parcel) {
	claim := Claim{Alert: t.Name, ID: p.ID}
	answers := c.Ask(ctx, claim)
	own := c.Hear(claim)
	switch {
	case slices.ContainsFunc(answers, func(a Answer) bool { return a.Told }):
		c.Hear(Claim{Alert: t.Name, ID: p.ID, Told: true})
		return
	case slices.ContainsFunc(answers, func(a Answer) bool { return a.Busy }):
		// Two nodes that claim at the same moment both give way, for different times.
		p.due = time.Now().Add(time.Duration(c.Rank()+1) * turn)
		return
	case own.Told: // by a node that finished while this one asked
		return
	}
	m := p.Message
	m.Resolved = resolved(m, append(answers, own))
	err := c.Deliver(ctx, t, m)
	if ctx.Err() != nil {
		return
	}
	c.mu.Lock()
	claim.Told, claim.Recovered, l.failure = err == nil, l.failure != nil, err
	switch {
	case err == nil:
		l.remember(m)
		l.delivered(p.ID)
	case p.attempts < len(retries):
		c.Log.Warn(fmt.Sprintf("alert %s: %v; this node tries again in %v", t.Name, err, retries[p.attempts]))
		p.due = time.Now().Add(retries[p.attempts])
		p.attempts++
	default:
		c.Log.Error(fmt.Sprintf("alert %s: %v; this node gives up: %s", t.Name, err, p.Subject))
		l.drop(p.ID)
	}
	c.mu.Unlock()
	if claim.Told {
		c.Ask(ctx, claim)
	}
}
