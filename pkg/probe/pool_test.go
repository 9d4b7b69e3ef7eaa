package probe

import (
	"context"
	"maps"
	"testing"
	"testing/synctest"
	"time"
)

// counter counts runs by key and the most at a time.
type counter struct {
	runs       map[int]int
	at, most   int
	in, out    chan int
	takes      map[int]time.Duration
	beginnings map[int][]time.Duration
}

func newCounter() *counter {
	return &counter{runs: map[int]int{}, in: make(chan int), out: make(chan int), takes: map[int]time.Duration{}, beginnings: map[int][]time.Duration{}}
}

func (c *counter) jobs(every time.Duration, keys ...int) (out []Job[int]) {
	for _, k := range keys {
		out = append(out, Job[int]{Key: k, Every: every, Do: func(ctx context.Context) Outcome {
			c.in <- k
			select {
			case <-ctx.Done():
			case <-time.After(c.takes[k]):
			}
			c.out <- k
			return Outcome{}
		}})
	}
	return out
}

// watch counts until the time is over.
func (c *counter) watch(d time.Duration, results <-chan Result[int]) {
	begin, end := time.Now(), time.After(d)
	for {
		select {
		case k := <-c.in:
			c.runs[k]++
			c.beginnings[k] = append(c.beginnings[k], time.Since(begin).Truncate(10*time.Millisecond))
			c.at++
			c.most = max(c.most, c.at)
		case <-c.out:
			c.at--
		case <-results:
		case <-end:
			return
		}
	}
}

// Jobs repeat at their times, a long one never twice at a time; a change of the list
// keeps the times of those that stay.
func TestPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		results := make(chan Result[int])
		p := NewPool(100, results)
		done := make(chan struct{})
		go func() { defer close(done); p.Run(ctx) }()
		c := newCounter()
		c.takes[2] = 25 * time.Second
		p.Set(ctx, append(c.jobs(10*time.Second, 1, 2), c.jobs(time.Second, 3)...))
		c.watch(58500*time.Millisecond, results)
		if want := map[int]int{1: 6, 2: 3, 3: 59}; !maps.Equal(c.runs, want) {
			t.Errorf("runs %v, want %v", c.runs, want)
		}
		// A list without 3 and with 4, when 1 would be due in a second.
		p.Set(ctx, c.jobs(10*time.Second, 1, 2, 4))
		c.watch(2*time.Second, results)
		if want := map[int]int{1: 7, 2: 3, 3: 59, 4: 1}; !maps.Equal(c.runs, want) {
			t.Errorf("runs after the change %v, want %v", c.runs, want)
		}
		p.Now(ctx, 4)
		c.watch(time.Second, results)
		if c.runs[4] != 2 {
			t.Errorf("%d runs of the job that was to run now", c.runs[4])
		}
		cancel()
		c.watch(time.Second, results)
		<-done
	})
}

// No more checks are under way than allowed, and none is left out for it.
func TestPoolLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		results := make(chan Result[int])
		p := NewPool(10, results)
		done := make(chan struct{})
		go func() { defer close(done); p.Run(ctx) }()
		c := newCounter()
		var keys []int
		for k := range 100 {
			keys = append(keys, k)
			c.takes[k] = 100 * time.Millisecond
		}
		p.Set(ctx, c.jobs(10*time.Second, keys...))
		c.watch(19*time.Second, results)
		for _, k := range keys {
			if c.runs[k] != 2 {
				t.Errorf("job %d has run %d times: %v", k, c.runs[k], c.beginnings[k])
			}
		}
		if c.most != 10 {
			t.Errorf("%d at a time", c.most)
		}
		cancel()
		c.watch(time.Second, results)
		<-done
	})
}
