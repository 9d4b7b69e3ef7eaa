package lrm

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"
)

// related returns the units that some properties of a unit name; none if it is not loaded.
func (b *bus) related(ctx context.Context, unit string, relations ...string) (units []string, err error) {
	all, err := b.properties(ctx, unit, systemdUnit, relations...)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	for _, relation := range relations {
		names, _ := all[relation].Value().([]string)
		units = append(units, names...)
	}
	return units, err
}

// withParts returns a unit and those that systemd stops with it. The service of a unit such as
// Debian's postgresql.service lives in its parts, which stop after it.
func (b *bus) withParts(ctx context.Context, unit string) ([]string, error) {
	return b.parts(ctx, unit, false)
}

// parts is [bus.withParts]. shared adds the units that would stop only after other users of theirs.
func (b *bus) parts(ctx context.Context, unit string, shared bool) ([]string, error) {
	// Until this connection ends, the unit stays loaded. Otherwise systemd would load it and all
	// its parts anew for each question about a stopped one. A refusal only costs that time.
	b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, unit)
	units := []string{unit}
	for i := 0; i < len(units); i++ {
		parts, err := b.related(ctx, units[i], "ConsistsOf", "BoundBy", "RequiredBy", "RequisiteOf", "PropagatesStopTo")
		if err != nil {
			return nil, err
		}
		triggered, err := b.triggeredBy(ctx, units[i])
		if parts = append(parts, triggered...); err != nil {
			return nil, err
		}
		needed, err := b.related(ctx, units[i], "Requires", "Wants", "BindsTo")
		for _, other := range needed {
			unneeded := false
			if err == nil && path.Ext(other) != ".slice" && path.Ext(other) != ".device" && !slices.Contains(units, other) && !slices.Contains(parts, other) {
				unneeded, err = b.unneededWithout(ctx, other, units, shared)
			}
			if unneeded {
				parts = append(parts, other)
			}
		}
		if err != nil {
			return nil, err
		}
		for _, part := range parts {
			if !slices.Contains(units, part) {
				units = append(units, part)
			}
		}
	}
	return units, nil
}

// triggeredBy returns what a timer, socket, path or automount unit has started or may start.
// That does its work, and systemd does not stop it with the unit.
func (b *bus) triggeredBy(ctx context.Context, unit string) ([]string, error) {
	if !slices.Contains([]string{".timer", ".socket", ".path", ".automount"}, path.Ext(unit)) {
		return nil, nil
	}
	units, err := b.related(ctx, unit, "Triggers")
	name, isSocket := strings.CutSuffix(unit, ".socket")
	if err != nil || !isSocket {
		return units, err
	}
	all, err := b.properties(ctx, unit, systemdName+".Socket", "Accept")
	if accepts, _ := all["Accept"].Value().(bool); errors.Is(err, ErrNotFound) || err == nil && !accepts {
		siblings, err := b.siblingSockets(ctx, unit)
		return append(siblings, units...), err
	} else if err != nil {
		return nil, err
	}
	// A reload of systemd makes it forget that the services of single connections belong to the socket.
	name, _, _ = strings.Cut(name, "@")
	connections, err := b.matching(ctx, name+"@*.service")
	return append(units, connections...), err
}

// matching returns the loaded units whose names match a pattern.
func (b *bus) matching(ctx context.Context, pattern string) (units []string, err error) {
	var listed []struct {
		Name, Description, Load, Active, Sub, Following string
		Path                                            dbus.ObjectPath
		Job                                             uint32
		JobType                                         string
		JobPath                                         dbus.ObjectPath
	}
	if err := b.manager.CallWithContext(ctx, systemdManager+".ListUnitsByPatterns", 0, []string{}, []string{pattern}).Store(&listed); err != nil {
		return nil, fmt.Errorf("%w: listing the units %s: %w", ErrSystemd, pattern, err)
	}
	for _, u := range listed {
		units = append(units, u.Name)
	}
	return units, nil
}

// unneededWithout reports whether StopWhenUnneeded= stops a unit once some others have stopped.
func (b *bus) unneededWithout(ctx context.Context, unit string, stopping []string, shared bool) (bool, error) {
	all, err := b.properties(ctx, unit, systemdUnit, "StopWhenUnneeded")
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	if stops, _ := all["StopWhenUnneeded"].Value().(bool); !stops || shared {
		return stops, err
	}
	user, err := b.firstActive(ctx, unit, stopping, "RequiredBy", "RequisiteOf", "WantedBy", "BoundBy", "UpheldBy")
	return user == "" && err == nil, err
}

// firstActive returns a related unit that has not stopped or waits to start, and is none of some others, or "".
func (b *bus) firstActive(ctx context.Context, unit string, except []string, relations ...string) (string, error) {
	others, err := b.related(ctx, unit, relations...)
	for _, other := range others {
		if slices.Contains(except, other) {
			continue
		}
		if left, err := b.unstopped(ctx, other); err != nil || left != "" {
			return other, err
		}
	}
	return "", err
}

// withHandlers adds the services that systemd starts when one of some units ends. A kill sets
// them off, and they may start the unit again. One that runs as a resource has its own deadline.
func (l *LRM) withHandlers(ctx context.Context, b *bus, units []string) ([]string, error) {
	for i := 0; i < len(units); i++ { // a handler may have handlers
		handlers, err := b.related(ctx, units[i], "OnFailure", "OnSuccess")
		if err != nil {
			return nil, err
		}
		for _, handler := range handlers {
			if strings.HasSuffix(handler, ".service") && !slices.Contains(units, handler) && !l.runsAsResource(handler) && !l.neededBeyond(ctx, b, handler, units) {
				units = append(units, handler)
			}
		}
	}
	return units, nil
}

// neededBeyond reports whether the stop of a unit would take down a resource that is not among some units.
func (l *LRM) neededBeyond(ctx context.Context, b *bus, unit string, units []string) bool {
	users, _ := b.related(ctx, unit, "RequiredBy", "BoundBy", "RequisiteOf") // if that is unknown, it is stopped
	return slices.ContainsFunc(users, func(user string) bool { return !slices.Contains(units, user) && l.runsAsResource(user) })
}

func (l *LRM) runsAsResource(unit string) bool {
	return l.isTaken(unit) || slices.ContainsFunc(l.journal.activeOps(), func(op *Op) bool { return op.Unit == unit })
}

// brokenRequirement returns a unit without which another cannot start, directly or not, and its state, or "".
// It is one that systemd cannot load, or a mount that has failed. Devices are left out: they may appear later.
func (b *bus) brokenRequirement(ctx context.Context, unit string) (other, state string) {
	stopped := []string{unit}
	for i := 0; i < len(stopped); i++ {
		needed, _ := b.related(ctx, stopped[i], "Requires", "Requisite", "BindsTo") // this only explains; the start decides
		for _, other := range needed {
			if path.Ext(other) == ".device" || slices.Contains(stopped, other) {
				continue
			}
			switch s, _ := b.state(ctx, other); {
			case s.load == "" || !s.stopped():
			case s.load != "loaded":
				return other, s.load
			case s.active == "failed" && path.Ext(other) == ".mount":
				return other, s.active
			default:
				stopped = append(stopped, other)
			}
		}
	}
	return "", ""
}
