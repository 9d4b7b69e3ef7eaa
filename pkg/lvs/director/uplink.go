package director

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/lvs"
)

// uplink is a director's connection to the cluster daemon of its node. It delivers the CIB
// and keeps the node's attributes equal to the wanted ones. The director never waits for
// it, and goes on while there is no cluster daemon.
type uplink struct {
	runDir, source string
	// news holds the latest state of the cluster.
	news   chan clusterState
	wanted atomic.Pointer[map[string]string]
	wake   chan struct{}
}

// clusterState is the cluster as this node knows it.
type clusterState struct {
	root *cib.Element
	node string
	// links are the names of the cluster's links.
	links []string
}

const (
	redialPause = time.Second
	// withdrawTime bounds the removal of a director's attributes. A stop waits only for
	// withdrawWait: it must be quick above all when the cluster daemon hangs.
	withdrawTime = 5 * time.Second
	withdrawWait = 100 * time.Millisecond
	// repeatEvery is how often attributes are set again, in case somebody has deleted them.
	repeatEvery = 10 * time.Second
)

func newUplink(runDir, source string) *uplink {
	return &uplink{runDir: runDir, source: source, news: make(chan clusterState, 1), wake: make(chan struct{}, 1)}
}

// publish replaces the wanted attributes.
func (u *uplink) publish(attrs map[string]string) {
	u.wanted.Store(&attrs)
	select {
	case u.wake <- struct{}{}:
	default:
	}
}

func (u *uplink) run(ctx context.Context) {
	for ctx.Err() == nil {
		u.session(ctx)
		select {
		case <-ctx.Done():
		case <-time.After(redialPause):
		}
	}
}

// session works until the connection fails.
func (u *uplink) session(ctx context.Context) {
	c, err := client.Dial(u.runDir)
	if err != nil {
		return
	}
	defer c.Close()
	state, have, err := u.greet(ctx, c)
	if err != nil {
		return
	}
	feed, err := client.Dial(u.runDir)
	if err != nil {
		return
	}
	ended := make(chan struct{})
	defer func() { feed.Close(); <-ended }()
	go func() {
		defer close(ended)
		_ = feed.Subscribe(ctx, func(e *client.Event) bool {
			select {
			case <-u.news:
			default:
			}
			state.root = e.Root
			u.news <- state
			return true
		})
	}()
	repeat := time.NewTicker(repeatEvery)
	defer repeat.Stop()
	for {
		if want := u.wanted.Load(); want != nil {
			if setAttributes(ctx, c, have, *want) != nil {
				return
			}
			have = maps.Clone(*want)
		}
		select {
		case <-u.wake:
		case <-repeat.C:
			for name := range have {
				have[name] = ""
			}
		case <-ended:
			return
		}
	}
}

// greet learns about the node, and which attributes an earlier session may have left.
func (u *uplink) greet(ctx context.Context, c *client.Client) (state clusterState, left map[string]string, err error) {
	status, err := c.Status(ctx)
	if err != nil {
		return state, nil, err
	}
	state.node = status.Node
	for _, p := range status.Peers {
		for _, l := range p.Links {
			state.links = append(state.links, l.Name)
		}
	}
	if state.root, err = c.Document(ctx); err != nil {
		return state, nil, err
	}
	left = map[string]string{lvs.ReportPrefix + u.source: ""}
	if u.source == lvs.Source {
		left[pengine.NotReadyAttribute] = ""
	}
	for _, r := range lvs.ReadReports(state.root) {
		for _, s := range r.Services {
			if r.Node == state.node && r.Source == u.source && s.Yields != "" {
				left[s.UnfitAttribute()] = ""
			}
		}
	}
	return state, left, nil
}

// updatesFor returns the changes from have to want. The report, whose name sorts first,
// is set first and deleted last: it tells a successor which other attributes exist. That the
// director is not ready is said before all and taken back after all, so that it never
// looks fit in between.
func updatesFor(have, want map[string]string) (updates []client.AttrUpdate) {
	for _, name := range slices.SortedFunc(maps.Keys(have), func(a, b string) int { return strings.Compare(b, a) }) {
		if want[name] == "" {
			updates = append(updates, client.AttrUpdate{Name: name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if want[name] != have[name] {
			updates = append(updates, client.AttrUpdate{Name: name, Value: new(want[name])})
		}
	}
	rank := func(a client.AttrUpdate) int {
		switch {
		case a.Name != pengine.NotReadyAttribute:
			return 0
		case a.Value != nil:
			return -1
		}
		return 1
	}
	slices.SortStableFunc(updates, func(a, b client.AttrUpdate) int { return rank(a) - rank(b) })
	return updates
}

func setAttributes(ctx context.Context, c *client.Client, have, want map[string]string) error {
	for _, a := range updatesFor(have, want) {
		if _, err := c.Do(ctx, &client.Request{Verb: client.VerbAttr, Attr: &a}); err != nil {
			return err
		}
	}
	return nil
}

// withdraw removes the attributes of a director that has ended. Without a cluster daemon
// there are none. It returns within withdrawWait; done is closed when the work has ended.
func (u *uplink) withdraw() (done <-chan struct{}) {
	ended := make(chan struct{})
	go func() { defer close(ended); u.deleteAttributes() }()
	select {
	case <-ended:
	case <-time.After(withdrawWait):
	}
	return ended
}

func (u *uplink) deleteAttributes() {
	ctx, cancel := context.WithTimeout(context.Background(), withdrawTime)
	defer cancel()
	c, err := client.Dial(u.runDir)
	if err != nil {
		return
	}
	defer c.Close()
	if _, left, err := u.greet(ctx, c); err == nil {
		_ = setAttributes(ctx, c, left, nil)
	}
}
