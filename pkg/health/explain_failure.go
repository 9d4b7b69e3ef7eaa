package health

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// TimeForm is how crm_mon writes a time.
const TimeForm = "Mon Jan _2 15:04:05 2006"

// FailedAction is one entry of the list of failed actions.
type FailedAction struct {
	Resource string
	Node     pengine.Node
	Op       *cib.Element
}

// FailedActions are the failed actions among those that are shown. The same one may be in a
// history twice: as the last operation, and as the last failure. Histories from
// before operations had keys show one for each node.
func FailedActions(res *pengine.Result, shown func(resource, node string) bool) (out []FailedAction) {
	list := res.Failures()
	place := map[pengine.Node]int{}
	for i, n := range res.StateOrder() {
		place[n] = i
	}
	slices.SortStableFunc(list, func(a, b pengine.Failure) int { return cmp.Compare(place[a.Node], place[b.Node]) })
	for _, f := range list {
		if !f.Node.Online() {
			continue
		}
		// A probe that found no program, or no way to ask for it with these parameters,
		// found out that nothing runs there.
		if rec := RecordOf(f.Op); rec.Probe() && (rec.Status == 7 || rec.RC == 5 || rec.RC == 2) {
			continue
		}
		x := FailedAction{Resource: opName(RecordOf(f.Op), f.Resource.ID()), Node: f.Node, Op: f.Op}
		same := func(o FailedAction) bool {
			return o.Node == x.Node && o.Op.Get("operation_key") == x.Op.Get("operation_key")
		}
		if shown(x.Resource, x.Node.Name()) && !slices.ContainsFunc(out, same) {
			out = append(out, x)
		}
	}
	return out
}

// Sentence describes the failure, with times in a zone. With detail it is in crm_mon's long form.
func (f FailedAction) Sentence(zone *time.Location, detail bool) string {
	r := RecordOf(f.Op)
	rc := pengine.ResultText(r.RC)
	reason := plain.Line(f.Op.Get("exit-reason"))
	when := ""
	if sec, err := strconv.ParseInt(f.Op.Get("last-rc-change"), 10, 64); err == nil {
		when = time.Unix(sec, 0).In(zone).Format(TimeForm)
	}
	if detail {
		s := fmt.Sprintf("%s on %s '%s' (%d): call=%s, status='%s'", cmp.Or(f.Op.Get("operation_key"), f.Op.ID()), f.Node.Name(), rc, r.RC, cmp.Or(f.Op.Get("call-id"), "unknown"), pengine.StatusText(r.Status))
		if reason != "" {
			s += ", exitreason='" + reason + "'"
		}
		if when != "" {
			s += ", last-rc-change='" + when + "'"
		}
		for _, t := range [][2]string{{"queued", "queue-time"}, {"exec", "exec-time"}} {
			if v := f.Op.Get(t[1]); v != "" {
				s += fmt.Sprintf(", %s=%sms", t[0], v)
			}
		}
		return s
	}
	name := r.Task
	switch {
	case r.Probe():
		name = "probe"
	case r.Interval > 0:
		name = pengine.Milliseconds(int(r.Interval/time.Millisecond)) + "-interval " + r.Task
	}
	s := fmt.Sprintf("%s %s on %s ", f.Resource, name, f.Node.Name())
	switch {
	case r.Status != 0 && reason != "":
		s += fmt.Sprintf("could not be executed (%s: %s)", pengine.StatusText(r.Status), reason)
	case r.Status != 0:
		s += fmt.Sprintf("could not be executed (%s)", pengine.StatusText(r.Status))
	case reason != "":
		s += fmt.Sprintf("returned '%s' (%s)", rc, reason)
	default:
		s += fmt.Sprintf("returned '%s'", rc)
	}
	if when != "" {
		s += " at " + when
	}
	if n, err := strconv.Atoi(f.Op.Get("exec-time")); err == nil && n > 0 {
		s += " after " + pengine.Milliseconds(n)
	}
	return s
}
