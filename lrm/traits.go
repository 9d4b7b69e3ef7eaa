package lrm

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// parseTraits reads meta-data of an agent.
func parseTraits(text string) (*lrmcore.Traits, error) {
	m, err := cib.ParseAgentMetadata(text, true)
	if err != nil {
		return nil, err
	}
	t, reloadable := &lrmcore.Traits{}, false
	for _, p := range m.Params {
		if p.Reloadable {
			reloadable = true
		} else {
			t.Restart = append(t.Restart, p.Name)
		}
		if p.Private {
			t.Private = append(t.Private, p.Name)
		}
	}
	t.Reloads = reloadable && slices.ContainsFunc(m.Actions, func(a cib.AgentAction) bool { return a.Name == "reload-agent" })
	return t, nil
}

// traitsCache keeps the traits of agents for as long as their files stay.
type traitsCache struct {
	mu sync.Mutex
	m  map[[3]string]knownTraits
	// asking are closed when the answer is there.
	asking map[[3]string]chan struct{}
	// interrupt ends each of those questions.
	interrupt map[[3]string]context.CancelFunc
	// timeout is traitsTimeout.
	timeout time.Duration
}

func newTraitsCache() traitsCache {
	return traitsCache{m: map[[3]string]knownTraits{}, asking: map[[3]string]chan struct{}{}, interrupt: map[[3]string]context.CancelFunc{}, timeout: traitsTimeout}
}

type knownTraits struct {
	changed time.Time // of the script
	size    int64
	traits  *lrmcore.Traits // nil: the agent does not say
}

// traitsTimeout bounds how long the meta-data of an agent may take that is about
// to be started, traitsWait how long the result of a start that has ended waits
// for it.
const (
	traitsTimeout = 20 * time.Second
	traitsWait    = time.Second
)

// hurry leaves an agent only a moment to describe itself: it may hold a lock that its stop needs.
func (c *traitsCache) hurry(op *lrmcore.Op) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cancel := c.interrupt[[3]string{op.Class, op.Provider, op.Type}]; cancel != nil {
		time.AfterFunc(traitsWait/2, cancel)
	}
}

// wantsTraits tells operations whose history tells what needs a restart, and
// those after which it is time to find that out, so that no start waits for it.
func wantsTraits(op *lrmcore.Op) (learn, wait bool) {
	if op.Class != "ocf" || op.Interval != 0 {
		return false, false
	}
	switch op.Name {
	case "monitor":
		return true, false
	case "start", "migrate_from", "reload-agent", "promote", "demote": // each takes the place of the one before it
		return true, true
	}
	return false, false
}

// traits begins to find out the traits of an operation's agent; the answer comes
// without waiting when it is known.
func (l *LRM) traits(op *lrmcore.Op, agent agents.Agent, file string) func() *lrmcore.Traits {
	key := [3]string{op.Class, op.Provider, op.Type}
	var now knownTraits
	if agent == nil {
		if st, err := os.Stat(file); err == nil {
			now.changed, now.size = st.ModTime(), st.Size()
		}
	}
	l.known.mu.Lock()
	known, ok := l.known.m[key]
	l.known.mu.Unlock()
	if ok && known.changed.Equal(now.changed) && known.size == now.size {
		return func() *lrmcore.Traits { return known.traits }
	}
	store := func(text string, err error) *lrmcore.Traits {
		if err == nil {
			now.traits, err = parseTraits(text)
		}
		if err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("which parameters of %s need no restart is not known: %v", op.Type, err))
		}
		l.known.mu.Lock()
		l.known.m[key] = now
		l.known.mu.Unlock()
		return now.traits
	}
	if agent != nil {
		t := store(agent.MetaData(), nil)
		return func() *lrmcore.Traits { return t }
	}
	l.known.mu.Lock()
	got := l.known.asking[key]
	if got == nil {
		got = make(chan struct{})
		l.known.asking[key] = got
		ctx, cancel := context.WithTimeout(context.Background(), l.known.timeout)
		l.known.interrupt[key] = cancel
		go func() {
			defer cancel()
			text, err := l.MetaData(ctx, op.Class, op.Provider, op.Type)
			if err == nil || ctx.Err() == nil {
				store(text, err)
			} else { // a busy machine is no answer for good
				l.cfg.Logger.Warn(fmt.Sprintf("which parameters of %s need no restart is not known yet, it is asked again later: %v", op.Type, err))
			}
			l.known.mu.Lock()
			delete(l.known.asking, key)
			delete(l.known.interrupt, key)
			l.known.mu.Unlock()
			close(got)
		}()
	}
	l.known.mu.Unlock()
	return func() *lrmcore.Traits {
		select {
		case <-got:
			l.known.mu.Lock()
			defer l.known.mu.Unlock()
			return l.known.m[key].traits
		case <-time.After(traitsWait):
			return nil
		}
	}
}
