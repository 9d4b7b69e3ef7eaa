package controller

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pengine"
)

// patience is how long a result may take: the action's own timeout and delay
// plus cluster-delay for the way there and back.
func (m *Machine) patience(g *pengine.Graph, a *pengine.GraphAction) time.Duration {
	total := time.Minute
	for _, p := range g.Params {
		if p.Name == "cluster-delay" {
			if v, err := cib.ParseInterval(p.Value); err == nil {
				total = v
			}
		}
	}
	if IsProbe(a) {
		total += m.stopsInProbe(a.Primitive.ID)
	} else if a.Operation == "stop" && a.Primitive != nil {
		total += lrm.UnmountDelay(a.Primitive.Type)
	}
	return total + timeout(a) + m.startDelay(a)
}

// stopsInProbe is how much longer a probe may take: it waits for the stop of an earlier daemon, and
// stops an active resource that it does not find. cluster-delay covers stops with the default timeout.
func (m *Machine) stopsInProbe(id string) time.Duration {
	const usual = 20 * time.Second
	if m.rules == nil {
		return 0
	}
	return 2 * max(0, m.rules.Resources[cib.BaseID(id)].Stop-usual)
}

func metaMS(a *pengine.GraphAction, name string, def int64) time.Duration {
	v, err := strconv.ParseInt(a.Param(name), 10, 64)
	if err != nil {
		v = def
	}
	return time.Duration(min(v, longestTime.Milliseconds())) * time.Millisecond
}

// longestTime keeps the sums of configured times from overflowing.
const longestTime = 50 * 365 * 24 * time.Hour

// timeout is how long an action may take. Less than a second for a stop is taken for a
// wrong unit, which must not get a node fenced.
func timeout(a *pengine.GraphAction) time.Duration {
	const usual = 20 * time.Second
	t := metaMS(a, "CRM_meta_timeout", usual.Milliseconds())
	if a.Operation == "stop" && t < time.Second {
		return usual
	}
	return t
}
