package health

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// Failure is a failed operation that is still on record.
type Failure struct {
	Resource string    `json:"resource"`
	Node     string    `json:"node"`
	At       time.Time `json:"at"`
	// Text includes the agent's own message.
	Text string `json:"text"`
	// Unusable tells that a probe found the agent missing, or its parameters invalid there.
	Unusable bool `json:"-"`
	// Call tells two failures within one second apart.
	Call string `json:"-"`

	operation, outcome string
	// cause is the agent's message, or else its result.
	cause string
	// longer is a timeout to try, if the operation has run out of time and still has no more.
	longer string
	// tolerated tells that a monitor has found the resource degraded, which is not recovered.
	tolerated bool
}

func (f Failure) sentence(nodes ...string) string {
	return fmt.Sprintf("%s of %s failed on %s%s", f.operation, f.Resource, strings.Join(nodes, ", "), f.outcome)
}

// Brief begins with the cause, and is for a place that names the resource already.
func (f Failure) Brief() string { return fmt.Sprintf("%s — %s on %s", f.cause, f.operation, f.Node) }

// advise completes the remedy of a finding about the failure.
func (f Failure) advise(found finding.Finding) finding.Finding {
	if f.longer == "" {
		return found
	}
	return found.NeedsTime(strings.Replace(f.operation, "probe", "monitor", 1), f.longer)
}

// longerTimeout returns twice the time after which an operation was given up, or "" if it has that by now.
func longerTimeout(r pengine.Resource, operation string, took time.Duration) string {
	want := 2 * max(took.Truncate(time.Second), time.Second)
	if r.Orphan() || r.Class() == "stonith" || slices.ContainsFunc(r.Config().First("operations").All("op"), func(op *cib.Element) bool {
		has, err := cib.ParseInterval(op.Get("timeout"))
		return op.Get("name") == operation && err == nil && has >= want
	}) {
		return ""
	}
	return fmt.Sprintf("%.0fs", want.Seconds())
}

// Tolerated reports whether the resource still works, so that the cluster does nothing about it.
func (f Failure) Tolerated() bool { return f.tolerated }

// OfStop reports whether a stop has failed.
func (f Failure) OfStop() bool { return f.operation == "stop" }

// Failures returns the failures on online nodes, by the id of the primitive.
func Failures(res *pengine.Result) map[string][]Failure {
	out := map[string][]Failure{}
	for _, f := range res.Failures() {
		if !f.Resource.OK() || !f.Node.Online() {
			continue
		}
		number := func(name string) int {
			n, _ := strconv.Atoi(f.Op.Get(name))
			return n
		}
		op, rc := f.Op.Get("operation"), number("rc-code")
		if op == "monitor" && number("interval") == 0 {
			op = "probe"
		}
		outcome := pengine.ResultText(rc)
		if status := number("op-status"); status != int(lrmcore.Done) {
			outcome = strings.ToLower(pengine.StatusText(status))
		}
		x := Failure{Resource: f.Resource.XMLID(), Node: f.Node.Name(), At: time.Unix(int64(number("last-rc-change")), 0), Call: f.Op.Get("call-id"),
			Unusable: op == "probe" && (rc == lrmcore.ErrInstalled || rc == lrmcore.ErrArgs)}
		x.operation, x.outcome, x.cause = op, " ("+outcome+")", outcome
		if number("op-status") == int(lrmcore.TimedOut) {
			x.longer = longerTimeout(f.Resource, f.Op.Get("operation"), time.Duration(number("exec-time"))*time.Millisecond)
		}
		x.tolerated = op == "monitor" && (rc == lrmcore.Degraded || rc == lrmcore.DegradedPromoted)
		if reason := strings.Join(strings.Fields(f.Op.Get("exit-reason")), " "); reason != "" {
			x.cause += ": " + reason
			if outcome == pengine.ResultText(lrmcore.ErrGeneric) { // it would only repeat "failed"
				x.outcome, x.cause = "", reason
			}
			x.outcome += ": " + reason
		}
		if address := DeviceAddress(f.Resource, f.Node); address != "" {
			x.outcome += " (device at " + address + ")"
		}
		x.Text = x.sentence(x.Node)
		if !slices.Contains(out[x.Resource], x) {
			out[x.Resource] = append(out[x.Resource], x)
		}
	}
	return out
}

// Sentences returns the texts of failures. Those that differ only in the node share one.
func Sentences(failures []Failure) (out []string) {
	var order []Failure
	nodes := map[Failure][]string{}
	for _, f := range failures {
		key := Failure{Resource: f.Resource, operation: f.operation, outcome: f.outcome}
		if nodes[key] == nil {
			order = append(order, key)
		}
		if !slices.Contains(nodes[key], f.Node) {
			nodes[key] = append(nodes[key], f.Node)
		}
	}
	for _, key := range order {
		out = append(out, key.sentence(nodes[key]...))
	}
	return out
}
