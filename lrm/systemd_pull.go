package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

// UnitOwner is a resource that may run on only one node, as another resource sees it.
type UnitOwner struct {
	Resource string
	// Later: it is colocated with the other and ordered after it, so it has stopped before that starts.
	Later bool
}

// pulledUnit is a unit of another resource that systemd starts with some unit, unless it is up.
type pulledUnit struct {
	UnitOwner
	unit string
	up   bool
	// triggered: it is the job of the socket or timer that is started, and stops with that.
	triggered bool
	// awaited: a unit that would really start is ordered after it or bound to it.
	awaited bool
}

// pulledIn returns the units of other resources that an operation's unit wants, requires or triggers, directly or through stopped ones.
func (l *LRM) pulledIn(ctx context.Context, op *Op) (pulled []pulledUnit, err error) {
	if l.cfg.UnitOwners == nil || op.TransitionKey == "" {
		return nil, nil
	}
	unit := cmp.Or(l.unitOf(op), l.scriptUnit(op))
	if unit == "" {
		return nil, nil
	}
	owners, reached := l.cfg.UnitOwners(op.Resource), false
	if len(owners) == 0 {
		return nil, nil
	}
	err = l.withSystemd(ctx, func(b *bus) (err error) {
		reached = true
		pulled, err = b.pulledIn(ctx, unit, owners)
		return err
	})
	if _, dirErr := os.Stat(l.cfg.SystemdDir); !reached && errors.Is(dirErr, os.ErrNotExist) {
		return nil, nil // without systemd a script runs the service itself, and the start of a unit fails
	}
	return pulled, err
}

func (b *bus) pulledIn(ctx context.Context, unit string, owners map[string]UnitOwner) (pulled []pulledUnit, err error) {
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit) // as in parts
	triggered, err := b.triggeredBy(ctx, unit)
	if err != nil {
		return nil, err
	}
	var awaited []string
	seen, held := map[string]bool{unit: true}, map[string]bool{}
	for queue := []string{unit}; len(queue) > 0; queue = queue[1:] {
		needed, err := b.related(ctx, queue[0], "Requires", "Wants", "BindsTo", "Upholds", "Triggers")
		if err != nil {
			return nil, err
		}
		if !held[queue[0]] && (queue[0] != unit || path.Ext(unit) != ".target") { // a target is after all that it wants
			before, err := b.related(ctx, queue[0], "After", "BindsTo")
			if err != nil {
				return nil, err
			}
			awaited = append(awaited, before...)
		}
		for _, other := range needed {
			if seen[other] || path.Ext(other) == ".device" {
				continue
			}
			seen[other] = true
			s, err := b.state(ctx, other)
			if errors.Is(err, ErrNotFound) || s.load == "masked" {
				continue
			}
			owner, ownerErr := b.ownerOf(ctx, other, unit, owners)
			if err := cmp.Or(err, ownerErr); err != nil {
				return nil, err
			}
			up := s.running() || s.active == "activating"
			if owner.Resource != "" {
				p := pulledUnit{UnitOwner: owner, unit: other, up: up, triggered: slices.Contains(triggered, other)}
				pulled, held[other] = append(pulled, p), p.Later && !p.triggered
			}
			if !up {
				queue = append(queue, other)
			}
		}
	}
	for i := range pulled {
		pulled[i].awaited = held[pulled[i].unit] && slices.Contains(awaited, pulled[i].unit)
	}
	return pulled, nil
}

// ownerOf returns the resource that is a unit, has its mount point or has it as a part, if any.
// A part that the starting unit shares with later resources starts with the first of them.
func (b *bus) ownerOf(ctx context.Context, unit, starting string, owners map[string]UnitOwner) (UnitOwner, error) {
	names, err := b.related(ctx, unit, "Names")
	if err == nil && isMountUnit(unit) {
		var params map[string]string
		params, err = b.mountParams(ctx, unit)
		names = append(names, params["directory"])
	}
	wholes, partErr := b.related(ctx, unit, "PartOf")
	for i, name := range slices.Concat(names, wholes) {
		shared := i >= len(names) && slices.Contains(wholes, starting)
		if owner := cmp.Or(owners[name], owners[strings.TrimSuffix(name, ".service")]); owner.Resource != "" && !(shared && owner.Later) {
			return owner, nil
		}
	}
	return UnitOwner{}, cmp.Or(err, partErr)
}

// awaitPulledIn waits, for half of a start's time at most, until the start would activate no other
// resource, which may be running on another node. It returns why the start must not be tried, or "".
func (l *LRM) awaitPulledIn(ctx context.Context, op *Op) (obstacle string) {
	if op.Name != "start" {
		return ""
	}
	l.unhold(op)
	isSafe := func(p pulledUnit) bool { // one that has crashed here is stopped here before it moves
		return p.up || p.Later && !p.awaited || slices.ContainsFunc(l.journal.activeOps(), func(o *Op) bool {
			return o.Resource == p.Resource && !o.NeverRan && (o.Name == "start" || o.Name != "stop" && o.Unit != "")
		})
	}
	for end := time.Now().Add(time.Until(mostOf(ctx)) / 2); ; time.Sleep(settlePause) {
		pulled, err := l.pulledIn(ctx, op)
		if err == nil {
			err = l.holdLater(ctx, op, pulled)
		}
		switch pulled = slices.DeleteFunc(pulled, isSafe); {
		case err != nil:
			obstacle = "systemd might start another resource with it: " + err.Error()
		case len(pulled) == 0:
			return ""
		case pulled[0].Later:
			return fmt.Sprintf("it needs %s, but the resource %s is ordered after it: put %[2]s before %s", pulled[0].unit, pulled[0].Resource, op.Resource)
		default:
			obstacle = fmt.Sprintf("systemd would also start %s, whose resource %s does not run on this node; tie them: quorate resource set %s --after %[2]s --with %[2]s (without --after if they are ordered already)", pulled[0].unit, pulled[0].Resource, op.Resource)
		}
		if ctx.Err() != nil || time.Now().After(end) {
			return obstacle
		}
	}
}

// pullsMaxAge is how long monitors repeat what systemd has said of a unit's dependencies, which takes dozens of calls.
const pullsMaxAge = time.Minute

// knownPulls is [Op.PullsIn], with the time and the number of other unit resources when it was read.
type knownPulls struct {
	resources []string
	at        time.Time
	owners    int
}

// notePulledIn sets [Op.PullsIn]. Monitors do so too, because units and resources change while one runs.
func (l *LRM) notePulledIn(ctx context.Context, op *Op) {
	if l.cfg.UnitOwners == nil || op.Class == "ocf" {
		return
	}
	last, _ := l.pulls.Load(op.Resource)
	known, _ := last.(knownPulls)
	if owners := len(l.cfg.UnitOwners(op.Resource)); op.Interval == 0 || owners != known.owners || time.Since(known.at) > pullsMaxAge {
		pulled, err := l.pulledIn(ctx, op)
		if err == nil { // this only gives a warning; each start asks again
			known = knownPulls{at: time.Now(), owners: owners}
			for _, p := range pulled {
				known.resources = append(known.resources, p.Resource)
			}
			slices.Sort(known.resources)
			l.pulls.Store(op.Resource, known)
		}
	}
	op.PullsIn = known.resources
}
