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
	"github.com/quorate/quorate/pkg/sys/cputime"
)

// How a feed keeps up: how often it asks for what is not in the CIB, how long it rests
// after a failure, how often it looks for what only time changes, and how many times as
// long as it has used the processor it rests.
const (
	statusEvery  = time.Second
	membersEvery = 5 * time.Second
	retryAfter   = time.Second
	redrawEvery  = 15 * time.Second
	restFactor   = 4
)

// feed follows the cluster for one account. Readers take the page.
type feed struct {
	dial func() (*client.Client, error)
	// ticket is that of the reader who was verified last.
	ticket  atomic.Pointer[string]
	tmpl    *template.Template
	page    atomic.Pointer[page]
	members atomic.Pointer[members]
	losses  loss.Cache
	// mu guards seen; wake has room for one signal that it has changed.
	mu   sync.Mutex
	seen sight
	wake chan struct{}
	// watchers and stop belong to feeds.
	watchers int
	stop     context.CancelFunc
}

// members are the statuses of the other nodes, and for how long those that are missing have been waited for.
type members struct {
	statuses []*client.Status
	waited   time.Duration
}

// sight is the newest that the connections of a feed have seen. Each of them overwrites its part and
// never waits for the drawing, so a slow drawing skips states instead of queueing them.
type sight struct {
	root   *cib.Element
	status *client.Status
	// asked is when that status was asked for.
	asked time.Time
	// noRoot and noStatus are why their connections have ended, and nil while they work.
	noRoot, noStatus error
}

// see changes the sight, and wakes the drawing.
func (f *feed) see(change func(*sight)) {
	f.mu.Lock()
	change(&f.seen)
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

func (f *feed) newest() sight {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.seen
}

func (f *feed) run(ctx context.Context) {
	go f.repeat(ctx, func(c *client.Client) error {
		return c.Subscribe(ctx, func(e *client.Event) bool {
			f.see(func(s *sight) { s.root, s.noRoot = e.Root, nil })
			return true
		})
	}, func(s *sight, err error) {
		if s.noRoot = err; denied(err) { // what was seen is no longer for this account
			s.root = nil
		}
	})
	go f.repeat(ctx, func(c *client.Client) error {
		for tick := time.Tick(statusEvery); ; <-tick {
			asked := time.Now()
			st, err := c.Status(ctx)
			if err != nil {
				return err
			}
			f.see(func(s *sight) { s.status, s.asked, s.noStatus = st, asked, nil })
		}
	}, func(s *sight, err error) { s.noStatus = err })
	f.members.Store(new(members))
	go f.followMembers(ctx)
	for last := new(drawing); ; {
		select {
		case <-f.wake:
			rest(ctx, restFactor*cputime.Of(func() { f.publish(f.update(*f.page.Load(), f.newest(), last)) }))
		case <-ctx.Done():
			return
		}
	}
}

// drawing is what a page was drawn from, and when.
type drawing struct {
	root *cib.Element
	key  uint64
	at   time.Time
}

// update returns the page that shows a sight. Its age is that of the sight, however long the drawing takes.
func (f *feed) update(p page, now sight, last *drawing) *page {
	if now.root == nil && denied(now.noRoot) {
		p, *last = *p.clear(), drawing{}
	}
	p.trouble = ""
	if err := cmp.Or(now.noRoot, now.noStatus); err != nil {
		p.trouble = err.Error()
	}
	if now.root == nil || now.status == nil && now.noStatus == nil {
		return &p
	}
	in := f.input(now)
	key := in.Key()
	// How long a node has been silent is in its finding, but no part of the key.
	aged := p.trouble == "" && (time.Since(last.at) > redrawEvery || slices.ContainsFunc(now.status.Peers, func(p ccm.PeerStatus) bool { return p.Late }))
	if now.root != last.root || key != last.key || aged {
		next, err := f.draw(&p, in)
		if err != nil {
			p.trouble = "the picture cannot be drawn: " + err.Error()
			return &p
		}
		p, *last = *next, drawing{now.root, key, time.Now()}
	}
	if p.trouble == "" {
		p.at = now.asked
	}
	return &p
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

func (f *feed) draw(p *page, in health.Input) (*page, error) {
	pic, err := drawWith(in)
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

// repeat uses one connection after another, and records why each has ended.
func (f *feed) repeat(ctx context.Context, use func(*client.Client) error, ended func(*sight, error)) {
	for ctx.Err() == nil {
		c, err := f.dial()
		if err == nil {
			err = use(c)
			c.Close()
		}
		if err == nil {
			err = errors.New("the cluster daemon has ended the connection")
		}
		f.see(func(s *sight) { ended(s, err) })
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
		f = &feed{tmpl: x.tmpl, wake: make(chan struct{}, 1)}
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
