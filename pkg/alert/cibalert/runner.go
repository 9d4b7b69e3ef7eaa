package cibalert

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"syscall"

	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// Bounds of a runner: how many agents run at a time, and how many calls wait.
const (
	maxRunning = 16
	maxWaiting = 1000
)

// Config says how a [Runner] works.
type Config struct {
	// Version is told to the agents.
	Version string
	// Credential returns the account under which agents run; an error keeps them
	// from being called.
	Credential func() (*syscall.Credential, error)
	// Env is what agents get besides the event, PATH among it.
	Env    []string
	Logger *slog.Logger
}

// Runner calls agents. Its methods may be called from any goroutine, and only
// Test blocks.
type Runner struct {
	cfg  Config
	slot chan struct{}

	mu       sync.Mutex
	agents   []Agent
	sequence uint64
	waiting  int
	lost     bool // calls were dropped, which was said
	noUser   bool // that there is no account was said
	failures map[identity]error
}

// identity names an agent with one recipient across configurations.
type identity struct{ id, path string }

// NewRunner returns a runner without agents.
func NewRunner(cfg Config) *Runner {
	return &Runner{cfg: cfg, slot: make(chan struct{}, maxRunning), failures: map[identity]error{}}
}

// Configure replaces the agents.
func (r *Runner) Configure(agents []Agent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.agents = agents
	maps.DeleteFunc(r.failures, func(c identity, _ error) bool {
		return !slices.ContainsFunc(agents, func(a Agent) bool { return c == identity{a.ID, a.Path} })
	})
}

// Failure returns why the last call of an agent failed, or nil. It does not quote the
// agent's output, which may have its recipient or other secrets in it.
func (r *Runner) Failure(a Agent) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failures[identity{a.ID, a.Path}]
}

// Test calls the agent of one alert for each of its recipients, whatever it selects, and waits.
func (r *Runner) Test(ctx context.Context, alert string, e Event) error {
	r.mu.Lock()
	agents := slices.DeleteFunc(slices.Clone(r.agents), func(a Agent) bool { return a.Alert != alert })
	r.sequence++
	sequence := r.sequence
	r.mu.Unlock()
	if len(agents) == 0 {
		return fmt.Errorf("there is no enabled alert %s", alert)
	}
	errs := make([]error, len(agents))
	var wg sync.WaitGroup
	for i, a := range agents {
		wg.Go(func() { errs[i] = r.run(ctx, a, append(e.environ(&a, r.cfg.Version, sequence), r.cfg.Env...)) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// Send calls every agent that selects the event, all at the same time; ctx ends
// what runs.
func (r *Runner) Send(ctx context.Context, e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.agents) == 0 {
		return
	}
	r.sequence++
	for i := range r.agents {
		a := &r.agents[i]
		if !a.wants(&e) {
			continue
		}
		if r.waiting >= maxWaiting {
			if !r.lost {
				r.cfg.Logger.Warn(fmt.Sprintf("alert %s: %d calls wait already: what happens meanwhile is not told", a.ID, r.waiting))
			}
			r.lost = true
			continue
		}
		r.waiting++
		env := append(e.environ(a, r.cfg.Version, r.sequence), r.cfg.Env...)
		go r.call(ctx, *a, env)
	}
}

// call runs one agent once.
func (r *Runner) call(ctx context.Context, a Agent, env []string) {
	defer func() {
		r.mu.Lock()
		if r.waiting--; r.waiting == 0 {
			r.lost = false
		}
		r.mu.Unlock()
	}()
	select {
	case r.slot <- struct{}{}:
		defer func() { <-r.slot }()
	case <-ctx.Done():
		return
	}
	_ = r.run(ctx, a, env) // it is logged and kept
}

// run executes an agent, and keeps the outcome for Failure.
func (r *Runner) run(ctx context.Context, a Agent, env []string) (failure error) {
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failures[identity{a.ID, a.Path}] = failure
	}()
	cred, err := r.cfg.Credential()
	if err != nil {
		r.mu.Lock()
		said := r.noUser
		r.noUser = true
		r.mu.Unlock()
		if !said {
			r.cfg.Logger.Error(fmt.Sprintf("alert %s: %s is not called: %v", a.ID, a.Path, err))
		}
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	rc, output, err := proc.Program{File: a.Path, Env: env, Credential: cred}.Run(ctx)
	if (err != nil || rc != 0) && ctx.Err() == nil {
		err = cmp.Or(runnable.Check(a.Path, env...), err)
	}
	switch {
	case err != nil:
		r.cfg.Logger.Warn(fmt.Sprintf("alert %s: %v", a.ID, err))
		if ctx.Err() != nil { // err lists the processes, with their arguments
			return fmt.Errorf("%s did not end in time", a.Path)
		}
		return err
	case rc != 0:
		r.cfg.Logger.Warn(fmt.Sprintf("alert %s: %s returned %d: %s", a.ID, a.Path, rc, output))
		return fmt.Errorf("%s returned %d; its output is in the log", a.Path, rc)
	}
	return nil
}
