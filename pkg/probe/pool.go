package probe

import (
	"container/heap"
	"context"
	"time"
)

// Job is a check that is repeated.
type Job[K comparable] struct {
	// Key names the job; jobs of a pool have different ones.
	Key K
	// Every is the time between the beginnings of two runs. A run that takes longer
	// delays the next: no job runs twice at a time.
	Every time.Duration
	Do    Func
	Retry Retry
}

// Retry brings the next run of a job forward, or puts it off, after a failure.
type Retry struct {
	// After is the time from the end of a failed run to the next; 0 keeps Job.Every.
	After time.Duration
	// Times is for how many failures in a row that holds.
	Times int
}

// Result is the outcome of one run of a job.
type Result[K comparable] struct {
	Key K
	// At is when the run ended.
	At time.Time
	Outcome
}

// Pool repeats jobs. One goroutine, that of [Pool.Run], owns their times and the one
// timer; a job has a goroutine only while it runs.
type Pool[K comparable] struct {
	limit   int
	results chan<- Result[K]
	jobs    chan []Job[K]
	now     chan K
	ended   chan Result[K]
}

// startPace spreads the first runs of many new jobs.
const startPace = 200 * time.Microsecond

// slack is how early a job may begin so that the timer is not set for each alone.
const slack = time.Millisecond

// NewPool returns a pool that runs at most limit jobs at a time, later ones when
// earlier ones have ended, and sends what comes of them to results.
func NewPool[K comparable](limit int, results chan<- Result[K]) *Pool[K] {
	return &Pool[K]{limit: max(1, limit), results: results, jobs: make(chan []Job[K]), now: make(chan K), ended: make(chan Result[K])}
}

// Set replaces the jobs. Jobs whose keys are known keep their times; others begin at
// once. It waits until Run takes them or ctx ends.
func (p *Pool[K]) Set(ctx context.Context, jobs []Job[K]) {
	select {
	case p.jobs <- jobs:
	case <-ctx.Done():
	}
}

// Now runs a job without waiting for its time.
func (p *Pool[K]) Now(ctx context.Context, key K) {
	select {
	case p.now <- key:
	case <-ctx.Done():
	}
}

// entry is a job with its times.
type entry[K comparable] struct {
	Job[K]
	due time.Time
	// place is that in the queue; -1 while it runs.
	place int
	// again makes it run once more as soon as it has ended.
	again bool
	// failures are the failed runs in a row.
	failures int
}

// ran sets the time of the next run after one has ended.
func (e *entry[K]) ran(r Result[K]) {
	if e.failures++; r.Err == nil {
		e.failures = 0
	} else if e.Retry.After > 0 && e.failures <= e.Retry.Times {
		e.due = r.At.Add(e.Retry.After)
	}
	if e.again {
		e.due, e.again = r.At, false
	}
}

// Run repeats the jobs until ctx ends, and returns when none runs any more.
func (p *Pool[K]) Run(ctx context.Context) {
	all := map[K]*entry[K]{}
	running := map[K]bool{}
	var q queue[K]
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		now := time.Now()
		for len(q) > 0 && len(running) < p.limit && !q[0].due.After(now.Add(slack)) {
			e := heap.Pop(&q).(*entry[K])
			running[e.Key] = true
			e.due = now.Add(e.Every)
			go p.run(ctx, e.Job)
		}
		wait := time.Hour
		if len(q) > 0 && len(running) < p.limit {
			wait = q[0].due.Sub(now)
		}
		timer.Reset(wait)
		select {
		case <-ctx.Done():
			for len(running) > 0 {
				delete(running, (<-p.ended).Key)
			}
			return
		case <-timer.C:
		case jobs := <-p.jobs:
			q = q[:0]
			next := make(map[K]*entry[K], len(jobs))
			begin := time.Now()
			for _, j := range jobs {
				e := all[j.Key]
				if e == nil {
					e = &entry[K]{due: begin}
					begin = begin.Add(startPace)
				} else if e.due.Sub(now) > j.Every {
					e.due = now.Add(j.Every)
				}
				e.Job, next[j.Key] = j, e
				if e.place = -1; !running[j.Key] {
					e.place = len(q)
					q = append(q, e)
				}
			}
			all = next
			heap.Init(&q)
		case key := <-p.now:
			switch e := all[key]; {
			case e == nil:
			case e.place < 0:
				e.again = true
			default:
				e.due = time.Now()
				heap.Fix(&q, e.place)
			}
		case r := <-p.ended:
			delete(running, r.Key)
			if e := all[r.Key]; e != nil {
				e.ran(r)
				heap.Push(&q, e)
			}
		}
	}
}

// run makes one check.
func (p *Pool[K]) run(ctx context.Context, j Job[K]) {
	r := Result[K]{Key: j.Key, Outcome: j.Do(ctx)}
	r.At = time.Now()
	if ctx.Err() == nil { // what an end interrupts says nothing of the server
		select {
		case p.results <- r:
		case <-ctx.Done():
		}
	}
	p.ended <- r
}

// queue is a heap of jobs by their times.
type queue[K comparable] []*entry[K]

func (q queue[K]) Len() int           { return len(q) }
func (q queue[K]) Less(i, j int) bool { return q[i].due.Before(q[j].due) }
func (q queue[K]) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].place, q[j].place = i, j
}

// Push implements heap.Interface.
func (q *queue[K]) Push(x any) {
	e := x.(*entry[K])
	e.place = len(*q)
	*q = append(*q, e)
}

// Pop implements heap.Interface.
func (q *queue[K]) Pop() any {
	old := *q
	e := old[len(old)-1]
	*q = old[:len(old)-1]
	e.place = -1
	return e
}
