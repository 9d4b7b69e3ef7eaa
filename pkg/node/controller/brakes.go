package controller

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// The brakes keep one broken resource from occupying the cluster. Their state is in the
// status, so that it survives the DC, and the policy engine applies it.

// Restart back-off, in seconds. A resource that has lasted backoffReset starts afresh.
const (
	backoffFirst = 2
	backoffMax   = 60
	backoffReset = 60
)

// refenceWindow is how long after fencing for a failed stop the same failure blocks the
// resource instead.
const refenceWindow = time.Hour

// neverRanAttribute marks a stop with [lrmcore.Op.NeverRan].
const neverRanAttribute = "quorate-never-ran"

// backoff adds the delay of the next recovery to the attributes that a failure sets. The
// first three of a series have none: the attribute is unset, then -1, then 0.
func (m *Machine) backoff(n *nodeStatus, suffix string, attrs map[string]*string) {
	name := pengine.BackoffPrefix + suffix
	delay, last := number(n.attrs[name]), number(n.attrs["last-failure-"+suffix])
	_, repeated := n.attrs[name]
	switch series := last > 0 && m.now.Unix()-last < delay+backoffReset; {
	case series && !repeated:
		attrs[name] = ptr("-1")
	case series && delay < 0:
		attrs[name] = ptr("0")
	case series:
		attrs[name] = ptr(itoa64(min(max(2*delay, backoffFirst), backoffMax)))
	case repeated:
		attrs[name] = nil
	}
}

// number reads a whole number; anything else is 0.
func number(s string) int64 {
	n, _ := strconv.ParseInt(s, 10, 64)
	return n
}

func failedStop(op *cib.Element) bool {
	return op.Get("operation") == "stop" && op.Get("rc-code") != "0" && op.Get("op-status") != "-1"
}

// rejectedUnderFence tells a start or probe with on-fail=fence whose agent is missing or
// refuses its parameters. Every node in turn would be fenced for that mistake.
func rejectedUnderFence(o *lrmcore.Op, rc int) bool {
	return strings.EqualFold(o.Params["CRM_meta_on_fail"], "fence") && o.Interval == 0 && (o.Name == "start" || o.Name == "monitor") &&
		slices.Contains([]int{lrmcore.ErrArgs, lrmcore.ErrUnimplemented, lrmcore.ErrPerm, lrmcore.ErrInstalled, lrmcore.ErrConfigured}, rc)
}

// lastOp returns the newest start, stop, probe or the like of an lrm_resource, or nil.
func lastOp(rsc *cib.Element) *cib.Element {
	for _, op := range rsc.Children {
		if strings.HasSuffix(op.ID(), "_last_0") {
			return op
		}
	}
	return nil
}

// failedStops returns the resources whose stop has failed, sorted.
func (h *history) failedStops() (out []string) {
	for name, rsc := range h.rsc {
		if slices.ContainsFunc(rsc.Children, failedStop) {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// blockStops marks the failed stops for which fencing would not help. Such a resource
// still counts as active on its node, so nothing takes it over.
func (m *Machine) blockStops() {
	if on, err := cib.ParseBool(m.option("stonith-enabled")); err == nil && !on {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(m.dc.nodes)) {
		n := m.dc.nodes[name]
		for _, id := range n.hist.failedStops() {
			rsc := n.hist.rsc[id]
			stop := rsc.Children[slices.IndexFunc(rsc.Children, failedStop)]
			why := m.whyNotFence(n, rsc, stop)
			if why == stop.Get(pengine.BlockedAttribute) {
				continue
			}
			n.hist.set(rsc.WithChildren(mapElements(rsc.Children, func(op *cib.Element) *cib.Element {
				if failedStop(op) {
					return op.WithAttr(pengine.BlockedAttribute, why)
				}
				return op
			})...))
			if m.touched(n); why != "" {
				m.warn("tengine", "%s", blockedSentence(id, name, why))
			}
		}
	}
}

func (m *Machine) whyNotFence(n *nodeStatus, rsc, stop *cib.Element) string {
	failedAt := time.Unix(number(stop.Get("last-rc-change")), 0)
	if s, fenced := m.shot[n.uname]; fenced && s.life == m.lives[n.uname] {
		return "" // this is the failure for which it has just been fenced, and it is about to be lost
	}
	if at, ok := m.fences.FencedFor(n.uname, rsc.ID()); ok && !failedAt.Before(at) && failedAt.Sub(at) < refenceWindow {
		return "it was already fenced for this"
	}
	if stop.Get(neverRanAttribute) != "" && !m.worksSomewhere(rsc, stop.Get("op-digest")) {
		return "the resource was never seen running there and its definition has worked on no node"
	}
	return ""
}

// worksSomewhere reports whether an agent has given proper answers on some member, with
// the parameters of that digest. A failure then lies with a node, not with the definition.
func (m *Machine) worksSomewhere(rsc *cib.Element, digest string) bool {
	broken := func(op *cib.Element) bool {
		return op.Get("interval") == "0" && op.Get("op-status") != "-1" &&
			!slices.Contains([]int64{lrmcore.OK, lrmcore.NotRunning, lrmcore.RunningPromoted}, number(op.Get("rc-code")))
	}
	for _, n := range m.dc.nodes {
		other := n.hist.rsc[rsc.ID()]
		if other == nil || other.Get("type") != rsc.Get("type") || slices.ContainsFunc(other.Children, broken) {
			continue
		}
		if op := lastOp(other); op.Get("op-status") == "0" && op.Get("op-digest") == digest {
			return true
		}
	}
	return false
}

// noteFailedStops remembers for which failed stops a graph fences members.
func (m *Machine) noteFailedStops(g *pengine.Graph) {
	for _, a := range g.Actions {
		if !isFencing(a) || a.Param("CRM_meta_stonith_action") == "on" || m.dc.byName(a.Node) == nil {
			continue
		}
		hist := m.dc.byName(a.Node).hist
		unblocked := slices.DeleteFunc(hist.failedStops(), func(id string) bool { return hist.failure(id).Get(pengine.BlockedAttribute) != "" })
		if len(unblocked) > 0 {
			m.fences.StopsFailed(a.Node, unblocked)
			m.tellFencing()
		}
	}
}

func blockedSentence(resource, node, why string) string {
	return fmt.Sprintf("%[1]s is blocked: its stop failed on %[2]s, and %[2]s is not fenced because %[3]s; fix the cause, make sure that it is stopped, then run: quorate resource retry %[1]s", resource, node, why)
}

// EachBrake is [Brakes] with the resource that each sentence is about, or for a plan the DC.
func EachBrake(root *cib.Element, now time.Time, found func(object, sentence string)) {
	for _, state := range root.First("status").All("node_state") {
		node, attrs, down := state.Get("uname"), map[string]string{}, map[string]bool{}
		for _, nv := range state.Path("transient_attributes", "instance_attributes").All("nvpair") {
			attrs[nv.Get("name")] = nv.Get("value")
		}
		if text := attrs[stalledAttribute]; text != "" {
			found(node, text)
		}
		for _, rsc := range state.Path("lrm", "lrm_resources").All("lrm_resource") {
			op := lastOp(rsc)
			if task := op.Get("operation"); task != "stop" && task != "demote" {
				continue
			}
			if why := op.Get(pengine.BlockedAttribute); why != "" {
				found(rsc.ID(), blockedSentence(rsc.ID(), node, why))
			} else {
				down[rsc.ID()] = true
			}
		}
		for _, name := range slices.Sorted(maps.Keys(attrs)) {
			suffix, ok := strings.CutPrefix(name, pengine.BackoffPrefix)
			resource, _ := failureParts(name)
			if left := number(attrs["last-failure-"+suffix]) + number(attrs[name]) - now.Unix(); ok && down[resource] && number(attrs[name]) > 0 && left >= 0 {
				found(resource, fmt.Sprintf("%[1]s keeps failing on %[2]s: restarts back off, next attempt there in %[3]ds; to retry now: quorate resource retry %[1]s", resource, node, left+1))
			}
		}
	}
}
