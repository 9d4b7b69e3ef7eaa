package health

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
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
}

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
		if status := number("op-status"); status != int(lrm.Done) {
			outcome = strings.ToLower(pengine.StatusText(status))
		}
		x := Failure{Resource: f.Resource.XMLID(), Node: f.Node.Name(), At: time.Unix(int64(number("last-rc-change")), 0), Call: f.Op.Get("call-id"),
			Unusable: op == "probe" && (rc == lrm.ErrInstalled || rc == lrm.ErrArgs)}
		x.Text = fmt.Sprintf("%s of %s failed on %s (%s)", op, x.Resource, x.Node, outcome)
		if reason := strings.Join(strings.Fields(f.Op.Get("exit-reason")), " "); reason != "" {
			x.Text += ": " + reason
		}
		if !slices.Contains(out[x.Resource], x) {
			out[x.Resource] = append(out[x.Resource], x)
		}
	}
	return out
}

// Sentences returns the texts of failures. Those that differ only in the node share one.
func Sentences(failures []Failure) (out []string) {
	var order [][2]string
	nodes := map[[2]string][]string{}
	for _, f := range failures {
		before, after, _ := strings.Cut(f.Text, " failed on "+f.Node)
		key := [2]string{before, after}
		if nodes[key] == nil {
			order = append(order, key)
		}
		if !slices.Contains(nodes[key], f.Node) {
			nodes[key] = append(nodes[key], f.Node)
		}
	}
	for _, key := range order {
		out = append(out, key[0]+" failed on "+strings.Join(nodes[key], ", ")+key[1])
	}
	return out
}
