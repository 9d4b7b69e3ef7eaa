package console

import (
	"cmp"
	"context"
	"errors"
	"html/template"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/health/loss"
)

// How a feed keeps up: how often it asks for what is not in the CIB, how long it rests
// after a failure, how often it looks for what only time changes, and how many times as
// long as it has computed it rests.
const (
	statusEvery  = time.Second
	membersEvery = 5 * time.Second
	retryAfter   = time.Second
	redrawEvery  = 15 * time.Second
	restFactor   = 4
)

// feed follows the cluster for one account. Its goroutine owns what it knows; readers
// take the page.
type feed struct {
	dial func() (*client.Client, error)
	// ticket is that of the reader who was verified last.
	ticket  atomic.Pointer[string]
	tmpl    *template.Template
	page    atomic.Pointer[page]
	members atomic.Pointer[members]
	losses  loss.Cache
	// watchers and stop belong to feeds.
	watchers int
	stop     context.CancelFunc
}

// members are the statuses of the other nodes, and for how long those that are missing have been waited for.
type members struct {
	statuses []*client.Status
	waited   time.Duration
}

// sight is what one of the two connections of a feed has seen.
type sight struct {
	root   *cib.Element
	status *client.Status
	// err is why the connection has ended: that for the document, or for the status.
	err error
	doc bool
}

func (f *feed) run(ctx context.Context) {
	seen := make(chan sight)
	send := func(s sight) bool {
		select {
		case seen <- s:
			return true
		case <-ctx.Done():
			return false
		}
	}
	go f.repeat(ctx, true, send, func(c *client.Client) error {
		return c.Subscribe(ctx, func(e *client.Event) bool { return send(sight{root: e.Root}) })
	})
	go f.repeat(ctx, false, send, func(c *client.Client) error {
		for tick := time.NewTicker(statusEvery); ; {
			st, err := c.Status(ctx)
			if err != nil || !send(sight{status: st}) {
				tick.Stop()
				return err
			}
			<-tick.C
		}
	})
	f.members.Store(new(members))
	go f.followMembers(ctx)
	var now sight
	drawn, told := time.Time{}, uint64(0)
	lost := map[bool]string{} // why there is no document, no status
	for {
		var s sight
		select {
		case s = <-seen:
		case <-ctx.Done():
			return
		}
		p := *f.page.Load()
		draw := time.Since(drawn) > redrawEvery
		switch {
		case s.err != nil:
			lost[s.doc] = s.err.Error()
			draw = drawn.IsZero()
			if s.doc && denied(s.err) { // what was seen is no longer for this account
				now.root, drawn, p = nil, time.Time{}, *p.clear()
			}
		case s.root != nil:
			now.root, lost[true], draw = s.root, "", true
		default:
			now.status, lost[false] = s.status, ""
			// How long a node has been silent is in its finding, but no part of the key.
			if key := f.input(now).Key(); key != told || slices.ContainsFunc(s.status.Peers, func(p ccm.PeerStatus) bool { return p.Late }) {
				told, draw = key, true
			}
		}
		if p.trouble = cmp.Or(lost[true], lost[false]); p.trouble == "" && now.root != nil && now.status != nil {
			p.at = time.Now()
		}
		if draw && now.root != nil && (now.status != nil || lost[false] != "") {
			begun := time.Now()
			next, err := f.draw(&p, now)
			if err != nil {
				next = &p
				next.trouble = "the picture cannot be drawn: " + err.Error()
			}
			f.publish(next)
			drawn = time.Now()
			rest(ctx, drawn.Sub(begun)*restFactor)
			continue
		}
		f.publish(&p)
	}
}

func (f *feed) followMembers(ctx context.Context) {
	for since := time.Now(); ctx.Err() == nil; rest(ctx, membersEvery) {
		if c, err := f.dial(); err == nil { // the other connections report a daemon that is down
			asked := time.Now()
			if f.members.Load().waited < time.Second { // all have answered the last time
				since = asked
			}
			statuses := health.FetchMembers(ctx, c)
			if time.Since(asked) < time.Second {
				since = asked
			}
			f.members.Store(&members{statuses, time.Since(since)})
			c.Close()
		}
	}
}

// input is what the verdict rests on, as in quorate status.
func (f *feed) input(now sight) health.Input {
	m := f.members.Load()
	in := health.Input{Root: now.root, Local: now.status, Members: m.statuses, Now: time.Now(), Analyze: f.losses.Analyze}
	in.Silent = in.Unanswered(m.waited)
	return in
}

func (f *feed) draw(p *page, now sight) (*page, error) {
	pic, err := drawWith(f.input(now))
	if err != nil {
		return nil, err
	}
	return p.draw(f.tmpl, pic)
}

// publish shows a page and wakes those who wait for it, if there is anything new.
func (f *feed) publish(p *page) {
	old := f.page.Load()
	if p.number != old.number || p.trouble != old.trouble {
		p.next = make(chan struct{})
	}
	f.page.Store(p)
	if p.next != old.next {
		close(old.next)
	}
}

// repeat uses one connection after another, for the document or the status, and reports
// why each ended.
func (f *feed) repeat(ctx context.Context, doc bool, send func(sight) bool, use func(*client.Client) error) {
	for ctx.Err() == nil {
		c, err := f.dial()
		if err == nil {
			err = use(c)
			c.Close()
		}
		if err == nil {
			err = errors.New("the cluster daemon has ended the connection")
		}
		if !send(sight{err: err, doc: doc}) {
			return
		}
		rest(ctx, retryAfter)
	}
}

func rest(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// linger is how long a feed goes on without a reader: one that comes back in time gets
// only what is new.
const linger = time.Minute

// feeds are the feeds that are read or were read lately, by account and link: a feed is
// interrupted when the ticket that it uses ends.
type feeds struct {
	ctx  context.Context
	dial func(ticket string) (*client.Client, error)
	tmpl *template.Template
	mu   sync.Mutex
	open map[string]*feed
}

func (v visitor) feedName() string { return v.User + " " + v.Link }

// join returns the feed of an account; leave must follow.
func (x *feeds) join(v visitor) *feed {
	x.mu.Lock()
	defer x.mu.Unlock()
	f := x.open[v.feedName()]
	if f == nil {
		f = &feed{tmpl: x.tmpl}
		f.dial = func() (*client.Client, error) { return x.dial(*f.ticket.Load()) }
		f.ticket.Store(&v.ticket)
		// Numbers begin with the time: a page of an earlier feed is never taken for one of this.
		f.page.Store(&page{number: time.Now().UnixMicro(), next: make(chan struct{})})
		var ctx context.Context
		ctx, f.stop = context.WithCancel(x.ctx)
		x.open[v.feedName()] = f
		go f.run(ctx)
	}
	f.ticket.Store(&v.ticket)
	f.watchers++
	return f
}

func (x *feeds) leave(v visitor, f *feed) {
	time.AfterFunc(linger, func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		if f.watchers--; f.watchers == 0 {
			f.stop()
			delete(x.open, v.feedName())
		}
	})
}
