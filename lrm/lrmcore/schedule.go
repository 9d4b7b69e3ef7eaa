package lrmcore

import (
	"container/heap"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/counters"
)

// task is one execution that is waiting or under way.
type task struct {
	op     Op
	callID int
	// queued is when it began to wait for its turn.
	queued time.Time
	// rec is set for the repeats of a recurring operation; due is when this one was.
	rec *recurring
	due time.Time
	// began is when it was started; freed tells that it has given its slot back.
	began time.Time
	freed bool
	// delayed tells that it is the stop of a file system, and waits for other stops.
	delayed bool
	// cut tells that a release of everything ends it.
	cut bool
	// void tells that its result no longer counts.
	void bool
	// probed is the result of the probe that this task was, while it goes on as a stop.
	probed *Result
}

// recurring is an operation that repeats until cancelled.
type recurring struct {
	op        Op
	callID    int
	cancelled bool
	// began is when the last run began.
	began time.Time
	// phase, if not zero, is a time that all runs are whole intervals away from.
	phase time.Time
	// reported is false until the first result went out; last is the newest.
	reported bool
	last     Result
	// outdated tells that something has changed during the run under way, so the next follows at once.
	outdated bool
}

// lane is the queue of one resource: one execution at a time, in order.
type lane struct {
	queue   []*task
	current *task
	// listed tells that the lane waits for a slot.
	listed bool
}

// schedule decides what runs when. It is a machine without clock or goroutine:
// the times come in as arguments.
type schedule struct {
	limit, running int // running is how many hold a slot
	// holding are the tasks that hold a slot, in the order of their beginnings.
	holding   []*task
	calls     int
	lanes     map[string]*lane
	recurring map[string]*recurring
	// recurringOf has the same by resource.
	recurringOf map[string][]*recurring
	timers      timerHeap
	// delayed are the resources for which a change of state may be among the timers.
	delayed map[string]bool
	repeats counters.Repeats
	// ready are the lanes with something to run, in order of arrival, but the first
	// urgent of them are addresses, which do not wait behind services.
	ready  []string
	urgent int
}

// slotTime is how long an execution holds its slot at most: one that takes longer
// waits for something rather than work, and must not hold up the others.
const slotTime = 5 * time.Second

func newSchedule(limit int) *schedule {
	return &schedule{limit: limit, lanes: map[string]*lane{}, recurring: map[string]*recurring{},
		recurringOf: map[string][]*recurring{}, delayed: map[string]bool{}}
}

// intervalOrigin is the parameter of a repeated operation that is to run at certain
// times: its first run is timed by its delay, and the others keep to that.
const intervalOrigin = "CRM_meta_interval_origin"

// submit accepts an operation. A recurring one replaces an earlier one of its
// key; one that changes the state ends the resource's recurring ones, as the
// policy engine orders those anew for the new state. Those that end before their
// first result are returned, and what was to change the state after a delay that
// is not over: it must not come after what was commanded later.
func (s *schedule) submit(op Op, now time.Time) (lost []*recurring, late []*task) {
	s.calls++
	t := &task{op: op, callID: s.calls, queued: now}
	if ChangesState(&op) {
		lost = s.endRecurring(op.Resource)
		if s.delayed[op.Resource] {
			late = s.untime(func(t *task) bool { return t.op.Resource == op.Resource && ChangesState(&t.op) })
		}
		if delete(s.delayed, op.Resource); op.StartDelay > 0 {
			s.delayed[op.Resource] = true
		}
	}
	if op.Interval > 0 {
		if old := s.recurring[op.Key()]; old != nil {
			s.drop(old)
			if !old.reported {
				lost = append(lost, old)
			}
		}
		t.rec = &recurring{op: op, callID: s.calls}
		if op.Params[intervalOrigin] != "" {
			t.rec.phase = now.Add(op.StartDelay)
		}
		s.recurring[op.Key()] = t.rec
		s.recurringOf[op.Resource] = append(s.recurringOf[op.Resource], t.rec)
	}
	if op.StartDelay > 0 {
		heap.Push(&s.timers, timer{due: now.Add(op.StartDelay), task: t})
	} else {
		s.enqueue(t)
	}
	return lost, late
}

func (s *schedule) enqueue(t *task) {
	l := s.lanes[t.op.Resource]
	if l == nil {
		l = &lane{}
		s.lanes[t.op.Resource] = l
	}
	l.queue = append(l.queue, t)
	s.list(t.op.Resource, l)
}

func (s *schedule) list(resource string, l *lane) {
	if l.current == nil && len(l.queue) > 0 && !l.listed {
		l.listed = true
		at := len(s.ready)
		if op := &l.queue[0].op; op.Interval == 0 && agents.IsAddress(op.Class, op.Provider, op.Type) {
			at = s.urgent
			s.urgent++
		}
		s.ready = slices.Insert(s.ready, at, resource)
	}
}

// tick moves what is due into the queues and returns what is to be started now.
func (s *schedule) tick(now time.Time) []*task {
	for len(s.timers) > 0 && !s.timers[0].due.After(now) {
		first := heap.Pop(&s.timers).(timer)
		t := first.task
		t.queued, t.due = now, first.due
		s.enqueue(t)
	}
	for len(s.holding) > 0 && !s.holding[0].began.Add(slotTime).After(now) {
		s.free(s.holding[0])
	}
	var out []*task
	for s.running < s.limit && len(s.ready) > 0 {
		l := s.lanes[s.ready[0]]
		s.ready, s.urgent = s.ready[1:], max(0, s.urgent-1)
		l.listed = false
		if len(l.queue) == 0 {
			continue
		}
		l.current, l.queue = l.queue[0], l.queue[1:]
		s.running++
		l.current.began, l.current.freed = now, false
		s.holding = append(s.holding, l.current)
		if l.current.rec != nil {
			l.current.rec.began = now
			countRepeat(&s.repeats, l.current, now)
		}
		out = append(out, l.current)
	}
	return out
}

// next returns when tick has something to do although nothing happened.
func (s *schedule) next() (time.Time, bool) {
	due, ok := time.Time{}, false
	if len(s.timers) > 0 {
		due, ok = s.timers[0].due, true
	}
	if len(s.ready) > 0 && len(s.holding) > 0 {
		if t := s.holding[0].began.Add(slotTime); !ok || t.Before(due) {
			due, ok = t, true
		}
	}
	return due, ok
}

// free takes the slot of a task back.
func (s *schedule) free(t *task) {
	if t.freed {
		return
	}
	t.freed = true
	s.running--
	if i := slices.Index(s.holding, t); i >= 0 {
		s.holding = slices.Delete(s.holding, i, i+1)
	}
}

// finished takes the result of an execution. It tells whether the result is to
// be reported (a repeat only when it differs from the last), and the result with
// the time of the last change.
func (s *schedule) finished(t *task, r Result, now time.Time) (Result, bool) {
	s.vacate(t)
	r.LastRCChange = r.LastRun
	if t.rec == nil {
		return r, true
	}
	if t.rec.cancelled {
		return r, false
	}
	changed := !t.rec.reported || r.RC != t.rec.last.RC || r.Status != t.rec.last.Status
	// Other agents may put a changing figure into the reason, which would alert at every monitor.
	changed = changed || r.RC == Degraded && t.op.Provider == "quorate" && r.ExitReason != t.rec.last.ExitReason
	news := !slices.Equal(r.Op.PullsIn, t.rec.last.Op.PullsIn) || r.Op.Unreachable && !t.rec.last.Op.Unreachable
	r.Recurring = t.rec.reported
	if !changed {
		r.LastRCChange = t.rec.last.LastRCChange
	}
	t.rec.last, t.rec.reported = r, true
	// The interval counts from beginning to beginning; a run that took longer
	// is followed by a whole interval, so that others get their turn.
	due := t.rec.began.Add(t.op.Interval)
	if !due.After(now) {
		due = now.Add(t.op.Interval)
	}
	if phase := t.rec.phase; !phase.IsZero() {
		due = phase.Add((now.Sub(phase)/t.op.Interval + 1) * t.op.Interval)
	}
	if t.rec.outdated {
		due, t.rec.outdated = now, false
	}
	heap.Push(&s.timers, timer{due: due, task: &task{op: t.op, callID: t.callID, rec: t.rec}})
	return r, changed || news
}

// vacate makes way for the next operation on the resource.
func (s *schedule) vacate(t *task) {
	l := s.lanes[t.op.Resource]
	l.current = nil
	s.free(t)
	s.list(t.op.Resource, l)
	if len(l.queue) == 0 {
		delete(s.lanes, t.op.Resource)
	}
}

// skip ends one run of a recurring operation without a result, and tries again soon.
func (s *schedule) skip(t *task, now time.Time) {
	if s.vacate(t); !t.rec.cancelled {
		heap.Push(&s.timers, timer{due: now.Add(min(t.op.Interval, time.Second)), task: &task{op: t.op, callID: t.callID, rec: t.rec}})
	}
}

// drop ends a recurring operation: its waiting repeat goes, and the result of
// one under way will not count.
func (s *schedule) drop(rec *recurring) {
	rec.cancelled = true
	if s.recurring[rec.op.Key()] == rec {
		delete(s.recurring, rec.op.Key())
	}
	resource := rec.op.Resource
	s.recurringOf[resource] = slices.DeleteFunc(s.recurringOf[resource], func(r *recurring) bool { return r == rec })
	if len(s.recurringOf[resource]) == 0 {
		delete(s.recurringOf, resource)
	}
	s.unqueue(resource, func(t *task) bool { return t.rec == rec })
	if i := slices.IndexFunc(s.timers, func(t timer) bool { return t.task.rec == rec }); i >= 0 {
		heap.Remove(&s.timers, i) // it has one at most
	}
}

// endRecurring ends all recurring operations of a resource and returns those
// without a first result.
func (s *schedule) endRecurring(resource string) (lost []*recurring) {
	byKey := func(a, b *recurring) int { return strings.Compare(a.op.Key(), b.op.Key()) }
	for _, rec := range slices.SortedFunc(slices.Values(s.recurringOf[resource]), byKey) {
		s.drop(rec)
		if !rec.reported {
			lost = append(lost, rec)
		}
	}
	return lost
}

// cancel withdraws an operation: a recurring one, or all of that name that still
// wait. It returns what was withdrawn. An execution under way goes on.
func (s *schedule) cancel(resource, name string, interval time.Duration) []*task {
	if interval > 0 {
		rec := s.recurring[OpKey(resource, name, interval)]
		if rec == nil {
			return nil
		}
		s.drop(rec)
		return []*task{{op: rec.op, callID: rec.callID, rec: rec}}
	}
	match := func(t *task) bool { return t.op.Resource == resource && t.op.Name == name && t.op.Interval == 0 }
	return append(s.unqueue(resource, match), s.untime(match)...)
}

// untime removes tasks that are not due yet.
func (s *schedule) untime(match func(*task) bool) (gone []*task) {
	keep := s.timers[:0:0]
	for _, t := range s.timers {
		if match(t.task) {
			gone = append(gone, t.task)
		} else {
			keep = append(keep, t)
		}
	}
	if len(gone) > 0 {
		s.timers = keep
		heap.Init(&s.timers)
	}
	return gone
}

// bringForward makes the next run of some recurring operations due.
func (s *schedule) bringForward(now time.Time, match func(*Op) bool) {
	for _, t := range s.untime(func(t *task) bool { return t.rec != nil && t.rec.reported && match(&t.op) }) {
		t.due = now
		heap.Push(&s.timers, timer{due: now, task: t})
	}
	for _, l := range s.lanes {
		if t := l.current; t != nil && t.rec != nil && match(&t.op) {
			t.rec.outdated = true
		}
	}
}

// unqueue removes waiting tasks of a resource.
func (s *schedule) unqueue(resource string, match func(*task) bool) (gone []*task) {
	l := s.lanes[resource]
	if l == nil {
		return nil
	}
	keep := l.queue[:0:0]
	for _, t := range l.queue {
		if match(t) {
			gone = append(gone, t)
		} else {
			keep = append(keep, t)
		}
	}
	l.queue = keep
	if l.current == nil && len(l.queue) == 0 && !l.listed {
		delete(s.lanes, resource)
	}
	return gone
}

// clear withdraws everything that waits, recurring operations included but for
// those of resources that stay, and
// returns the withdrawn tasks that nobody has a result of yet. A first run of a
// recurring operation that is under way is among them, as it will not be reported.
func (s *schedule) clear(stays func(resource string) bool) (gone []*task) {
	for key, rec := range s.recurring {
		if !stays(rec.op.Resource) {
			rec.cancelled = true
			delete(s.recurring, key)
			delete(s.recurringOf, rec.op.Resource)
		}
	}
	over := func(t *task) bool { return t.rec == nil || t.rec.cancelled }
	for _, name := range slices.Sorted(maps.Keys(s.lanes)) {
		if t := s.lanes[name].current; t != nil && t.rec != nil && t.rec.cancelled && !t.rec.reported {
			gone = append(gone, t)
		}
	}
	unheard := func(ts []*task) {
		for _, t := range ts {
			if t.rec == nil || !t.rec.reported {
				gone = append(gone, t)
			}
		}
	}
	unheard(s.untime(over))
	for _, name := range slices.Sorted(maps.Keys(s.lanes)) {
		unheard(s.unqueue(name, over))
	}
	return gone
}

// timer is a task that becomes due.
type timer struct {
	due  time.Time
	task *task
}

type timerHeap []timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool { return h[i].due.Before(h[j].due) }

func (h timerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

func (h *timerHeap) Push(x any) { *h = append(*h, x.(timer)) }

func (h *timerHeap) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}

// pending returns the operations that wait for a first or only execution or are
// under way.
func (s *schedule) pending() []Op {
	var out []Op
	add := func(t *task) {
		if t.rec == nil || !t.rec.reported {
			out = append(out, t.op)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.lanes)) {
		l := s.lanes[name]
		if l.current != nil {
			add(l.current)
		}
		for _, t := range l.queue {
			add(t)
		}
	}
	for _, t := range s.timers {
		add(t.task)
	}
	return out
}
