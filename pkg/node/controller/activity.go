package controller

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// hasRun reports whether a history, which may be nil, shows that its resource has been active.
func hasRun(rsc *cib.Element) bool {
	return rsc != nil && rsc.Get(assumedAttribute) == "" && slices.ContainsFunc(rsc.Children, showsActivity)
}

// wasStarted is hasRun without what a probe has found. An init system may have started that, under
// whichever name the configuration has for it.
func wasStarted(rsc *cib.Element) bool {
	return hasRun(rsc) && (lastOp(rsc).Get("operation") == "start" || !slices.ContainsFunc(rsc.Children, func(op *cib.Element) bool {
		return op.Get("operation") == "monitor" && op.Get("interval") == "0" && showsActivity(op)
	}))
}

// startDigest returns the digest of the parameters with which an active resource runs, or "". The result of a stop
// has those too, but a stop under way is entered with the parameters that are configured now.
func startDigest(rsc *cib.Element) string {
	last := lastOp(rsc)
	if last != nil && last.Get("op-status") != "-1" && showsActivity(last) && (last.Get("operation") != "stop" || failedStop(last)) {
		return last.Get("op-digest")
	}
	var began *cib.Element
	for _, op := range rsc.Children {
		if Gated(op.Get("operation")) && number(op.Get("call-id")) >= number(began.Get("call-id")) {
			began = op
		}
	}
	return cmp.Or(began, last).Get("op-digest")
}

func agentIn(rsc *cib.Element) exclusion.Agent {
	return exclusion.Agent{Class: rsc.Get("class"), Provider: rsc.Get("provider"), Type: rsc.Get("type")}
}

func agentFor(a *pengine.GraphAction) exclusion.Agent {
	return exclusion.Agent{Class: a.Primitive.Class, Provider: a.Primitive.Provider, Type: a.Primitive.Type}
}
