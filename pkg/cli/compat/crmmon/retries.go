package crmmon

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

// closing returns the sections that end the picture of a running cluster; a file has
// neither a daemon nor time left.
func (c *cluster) closing() (out []Section) {
	if !c.o.Hide["resources"] {
		out = append(out, Section{"LVS", lvs.ReportLines(lvs.ReadReports(c.root))})
	}
	if len(c.o.Extra) > 0 && !c.o.Hide["failures"] {
		out = append(out, Section{"Retries", c.retries()})
	}
	if !c.o.Hide[membership] {
		out = append(out, c.o.Extra...)
	}
	return slices.DeleteFunc(out, func(s Section) bool { return len(s.Lines) == 0 })
}

// closingElements returns them for the JSON form.
func closingElements(root *cib.Element, o Options) (out []*cib.Element) {
	for _, s := range newCluster(root, o).closing() {
		for _, l := range s.Lines {
			out = append(out, compat.Texts(strings.ToLower(s.Title), l))
		}
	}
	return out
}

// retries tells for each failure that counts when it stops to do so, with the
// time that is left, or that only the administrator can end that.
func (c *cluster) retries() (lines []string) {
	for _, n := range c.StateOrder() {
		if !n.Online() || !c.onNode(n.Name()) {
			continue
		}
		for _, h := range c.historyOf(n, false) {
			if text := c.retry(n, c.Find(h.id), c.now); text != "" {
				lines = append(lines, text)
			}
		}
	}
	return lines
}

// Retry is what the failures of a resource on a node lead to.
type Retry health.Retry

// Failures counts them in words.
func (x Retry) Failures() string { return health.Retry(x).Failures() }

// RetryOf returns that for one resource on a node; ok is false if it has not failed, or
// its failures neither keep it away nor will be forgotten.
func RetryOf(n pengine.Node, r pengine.Resource) (x Retry, ok bool) {
	retry, ok := health.RetryOf(n, r)
	return Retry(retry), ok
}

// retry is the sentence on one resource on a node, or "".
func (c *cluster) retry(n pengine.Node, r pengine.Resource, now time.Time) string {
	x, ok := RetryOf(n, r)
	if !ok {
		return ""
	}
	if x.At.IsZero() {
		return fmt.Sprintf("%s is not tried again on %s after %s until: crm_resource --cleanup --resource %s --node %s", r.ID(), n.Name(), x.Failures(), r.ID(), n.Name())
	}
	left := max(0, x.At.Sub(now)).Round(time.Second)
	when := fmt.Sprintf("in %v, at %s (failure-timeout %v)", left, x.At.In(now.Location()).Format("15:04:05"), x.Timeout)
	if x.Banned {
		return fmt.Sprintf("%s is tried again on %s %s after %s", r.ID(), n.Name(), when, x.Failures())
	}
	return fmt.Sprintf("%s on %s: %s, forgotten %s", r.ID(), n.Name(), x.Failures(), when)
}
