package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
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
	seen := map[string]bool{unit: true}
	for queue := []string{unit}; len(queue) > 0; queue = queue[1:] {
		needed, err := b.related(ctx, queue[0], "Requires", "Wants", "BindsTo", "Upholds", "Triggers")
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
			if err := cmp.Or(err, ownerErr); err != nil {
				return nil, err
			}
			up := s.running() || s.active == "activating"
			if owner.Resource != "" {
				pulled = append(pulled, pulledUnit{owner, other, up})
			}
			if !up {
				queue = append(queue, other)
			}
		}
	}
	return pulled, nil
}

// ownerOf returns the resource that is a unit, has it as a part or has its mount point, if any.
func (b *bus) ownerOf(ctx context.Context, unit string, owners map[string]UnitOwner) (UnitOwner, error) {
	names, err := b.related(ctx, unit, "Names", "PartOf")
	if err == nil && isMountUnit(unit) {
		var params map[string]string
		params, err = b.mountParams(ctx, unit)
		names = append(names, params["directory"])
	}
	for _, name := range names {
		if owner := cmp.Or(owners[name], owners[strings.TrimSuffix(name, ".service")]); owner.Resource != "" {
			return owner, nil
		}
	}
	return UnitOwner{}, err
}

// awaitPulledIn waits, for half of a start's time at most, until the start would activate no other
// resource, which may be running on another node. It returns why the start must not be tried, or "".
func (l *LRM) awaitPulledIn(ctx context.Context, op *Op) (obstacle string) {
	if op.Name != "start" {
		return ""
	}
	isSafe := func(p pulledUnit) bool { // one that has crashed here is stopped here before it moves
		return p.up || p.Later || slices.ContainsFunc(l.journal.activeOps(), func(o *Op) bool {
			return o.Resource == p.Resource && !o.NeverRan && (o.Name == "start" || o.Name != "stop" && o.Unit != "")
		})
	}
	for end := time.Now().Add(time.Until(mostOf(ctx)) / 2); ; time.Sleep(settlePause) {
		pulled, err := l.pulledIn(ctx, op)
		if err == nil {
			err = l.tieLater(ctx, op, pulled)
		}
		switch pulled = slices.DeleteFunc(pulled, isSafe); {
		case err != nil:
			obstacle = "systemd might start another resource with it: " + err.Error()
		case len(pulled) == 0:
			return ""
		default:
			obstacle = fmt.Sprintf("systemd would also start %s, whose resource %s does not run on this node; tie them: quorate resource set %s --after %[2]s --with %[2]s (without --after if they are ordered already)", pulled[0].unit, pulled[0].Resource, op.Resource)
		}
		if ctx.Err() != nil || time.Now().After(end) {
			return obstacle
		}
	}
}

// tieName is the name of the drop-ins that make other units parts of a resource.
func tieName(op *Op) string { return "quorate-part-of-" + op.Resource + ".conf" }

// tieLater makes the later resources that a unit pulls in parts of it. Nothing else would stop
// them on this node if their own start never comes, as after a failure or without quorum.
func (l *LRM) tieLater(ctx context.Context, op *Op, pulled []pulledUnit) error {
	for _, p := range pulled {
		if !p.Later || p.up {
			continue
		}
		text := "[Unit]\nPartOf=" + cmp.Or(l.unitOf(op), l.scriptUnit(op)) + "\n"
		err := l.withSystemd(ctx, func(b *bus) error {
			_, err := l.writeDropIn(ctx, b, p.unit, tieName(op), text)
			return err
		})
		if err != nil {
			l.untie(op) // or the next attempt would take the file for loaded
			return err
		}
	}
	return nil
}

// untie undoes [LRM.tieLater] with the next reload of systemd, for which a stop may have no time.
func (l *LRM) untie(op *Op) {
	files, _ := filepath.Glob(filepath.Join(l.cfg.SystemdDir, "*.d", tieName(op)))
	for _, file := range files {
		_ = os.Remove(file) // one that stays goes at the next boot
	}
}

// notePulledIn sets [Op.PullsIn].
func (l *LRM) notePulledIn(ctx context.Context, op *Op) {
	pulled, _ := l.pulledIn(ctx, op) // this only gives a warning; each start asks again
	op.PullsIn = nil
	for _, p := range pulled {
		op.PullsIn = append(op.PullsIn, p.Resource)
	}
}
