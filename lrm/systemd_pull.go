package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// pulledUnit is a unit of another resource that systemd starts with some unit, unless it is up.
type pulledUnit struct {
	unit, resource string
	up             bool
}

// pulledIn returns the units of other resources that an operation's unit wants or requires, directly or through stopped ones.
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
	if !reached { // without systemd a script runs the service itself, and the start of a unit fails
		return nil, nil
	}
	return pulled, err
}

func (b *bus) pulledIn(ctx context.Context, unit string, owners map[string]string) (pulled []pulledUnit, err error) {
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit) // as in parts
	seen := map[string]bool{unit: true}
	for queue := []string{unit}; len(queue) > 0; queue = queue[1:] {
		needed, err := b.related(ctx, queue[0], "Requires", "Wants", "BindsTo", "Upholds")
		if err != nil {
			return nil, err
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
			owner, ownerErr := b.ownerOf(ctx, other, owners)
			switch up := s.running() || s.active == "activating"; {
			case err != nil || ownerErr != nil:
				return nil, cmp.Or(err, ownerErr)
			case owner != "":
				pulled = append(pulled, pulledUnit{other, owner, up})
			case !up:
				queue = append(queue, other)
			}
		}
	}
	return pulled, nil
}

// ownerOf returns the resource that is a unit, has it as a part or has its mount point, or "".
func (b *bus) ownerOf(ctx context.Context, unit string, owners map[string]string) (string, error) {
	names, err := b.related(ctx, unit, "Names", "PartOf")
	if err == nil && isMountUnit(unit) {
		var params map[string]string
		params, err = b.mountParams(ctx, unit)
		names = append(names, params["directory"])
	}
	for _, name := range names {
		if owner := cmp.Or(owners[name], owners[strings.TrimSuffix(name, ".service")]); owner != "" {
			return owner, nil
		}
	}
	return "", err
}

// awaitPulledIn waits, for half of a start's time at most, until the start would activate no other
// resource, which may be running on another node. It returns why the start must not be tried, or "".
func (l *LRM) awaitPulledIn(ctx context.Context, op *Op) (obstacle string) {
	if op.Name != "start" {
		return ""
	}
	isHere := func(p pulledUnit) bool { // one that has crashed here is stopped here before it moves
		return p.up || slices.ContainsFunc(l.journal.activeOps(), func(o *Op) bool {
			return o.Resource == p.resource && !o.NeverRan && (o.Name == "start" || o.Name != "stop" && o.Unit != "")
		})
	}
	for end := time.Now().Add(time.Until(mostOf(ctx)) / 2); ; time.Sleep(settlePause) {
		pulled, err := l.pulledIn(ctx, op)
		switch pulled = slices.DeleteFunc(pulled, isHere); {
		case err != nil:
			obstacle = "it is not known what systemd would start with it: " + err.Error()
		case len(pulled) == 0:
			return ""
		default:
			obstacle = fmt.Sprintf("systemd would also start %s, whose resource %s does not run on this node; tie them: quorate resource set %s --after %[2]s --with %[2]s", pulled[0].unit, pulled[0].resource, op.Resource)
		}
		if ctx.Err() != nil || time.Now().After(end) {
			return obstacle
		}
	}
}

// notePulledIn sets [Op.PullsIn].
func (l *LRM) notePulledIn(ctx context.Context, op *Op) {
	pulled, _ := l.pulledIn(ctx, op) // this only gives a warning; each start asks again
	op.PullsIn = nil
	for _, p := range pulled {
		op.PullsIn = append(op.PullsIn, p.resource)
	}
}
