package unit

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// The relations of a unit: what starts with it, what stops with it, and what starts it.
var (
	startsWith = []string{"Requires", "BindsTo", "Wants", "Upholds"}
	stopsWith  = []string{"ConsistsOf", "BoundBy", "RequiredBy", "RequisiteOf", "PropagatesStopTo"}
	startedBy  = []string{"RequiredBy", "BoundBy", "WantedBy", "UpheldBy"}
)

// bootTargets start what the system runs anyway. They count also while they are inactive, as during a shutdown.
var bootTargets = []string{"local-fs.target", "remote-fs.target", "sysinit.target", "basic.target", "multi-user.target"}

// related returns the units that some properties of a unit name; none if it is not loaded.
func (b *bus) related(ctx context.Context, unit string, relations ...string) ([]string, error) {
	all, err := b.properties(ctx, unit, systemdUnit, relations...)
	if errors.Is(err, proc.ErrNotFound) {
		return nil, nil
	}
	return all.units(relations...), err
}

// ties are the units that a start of some unit starts too, apart from those that the system starts anyway.
type ties struct {
	// parts belong to its resource: the units that also stop with it, and the disks that are mounted for it.
	parts []string
	// resources are the units of other resources. It cannot run without those that are also in needed.
	resources, needed []string
}

// ties returns those of a resource's unit. A clone that runs everywhere leaves its disks mounted.
func (d *Driver) ties(ctx context.Context, b *bus, op *lrmcore.Op, unit string) (ties, error) {
	return b.tiesOf(ctx, unit, func(other string) bool { return d.readDropIn(other).resource != "" }, !op.Shared)
}

func (b *bus) tiesOf(ctx context.Context, unit string, isResource func(string) bool, withDisks bool) (t ties, err error) {
	// Until this connection ends, the unit stays loaded. Otherwise systemd would load it and all
	// its parts anew for each question about a stopped one. A refusal only costs that time.
	_ = b.call(ctx, "RefUnit", unit)
	own := func(u string) bool { return u == unit || slices.Contains(t.parts, u) }
	started := []string{unit}
	for i := 0; i < len(started); i++ {
		u := started[i]
		links, err := b.properties(ctx, u, systemdUnit, slices.Concat(startsWith, stopsWith, []string{"After", "Triggers", "TriggeredBy"})...)
		if err != nil && !errors.Is(err, proc.ErrNotFound) {
			return t, err
		}
		for _, other := range lrmcore.Added(nil, append(links.units(startsWith...), links.units("Triggers")...)...) {
			is := func(relations ...string) bool { return slices.Contains(links.units(relations...), other) }
			if own(other) || slices.Contains([]string{".device", ".slice"}, path.Ext(other)) || other == "sysinit.target" || other == "-.mount" {
				continue
			}
			if isResource(other) {
				t.resources = lrmcore.Added(t.resources, other)
				if is("BindsTo") || is("After") && !is("TriggeredBy") && path.Ext(u) != ".target" && (is("Requires") || IsMount(other)) { // a target is after all that it wants
					t.needed = lrmcore.Added(t.needed, other)
				}
				continue
			}
			its, err := b.properties(ctx, other, systemdUnit, append([]string{"PartOf", "FragmentPath"}, startedBy...)...)
			if err != nil && !errors.Is(err, proc.ErrNotFound) {
				return t, err
			}
			servesOthers := slices.ContainsFunc(its.units("PartOf"), func(whole string) bool { return !own(whole) && !isResource(whole) })
			atBoot := slices.ContainsFunc(its.units(startedBy...), func(by string) bool {
				if slices.Contains(bootTargets, by) || path.Ext(by) != ".target" || slices.Contains(started, by) || isResource(by) {
					return slices.Contains(bootTargets, by)
				}
				s, _ := b.status(ctx, by) // what is unknown is not the system's
				return s.running()
			})
			switch {
			case own(u) && !servesOthers && (is(stopsWith...) || is("Triggers", "TriggeredBy")):
				t.parts = append(t.parts, other)
			case atBoot:
				continue
			case withDisks && IsMount(other) && its.text("FragmentPath") != "":
				params, err := b.mountParams(ctx, other)
				if err != nil {
					return t, err
				}
				if what := params["device"]; path.IsAbs(what) && !strings.HasPrefix(what, "//") { // no share of a file server
					t.parts = append(t.parts, other)
				}
			}
			started = lrmcore.Added(started, other)
		}
	}
	return t, nil
}

// unitsOf returns the unit of a resource and all that its release has to see stopped.
func (d *Driver) unitsOf(ctx context.Context, b *bus, op *lrmcore.Op) ([]string, error) {
	unit := d.Of(op)
	t, err := d.ties(ctx, b, op, unit)
	units := []string{unit}
	add := func(more []string) {
		units = lrmcore.Added(units, slices.DeleteFunc(more, func(part string) bool { return d.heldByAnother(op, part) })...)
	}
	add(t.parts)
	for i := 0; err == nil && i < len(units); i++ {
		var more []string
		more, err = b.stoppedWith(ctx, units[i], units)
		add(more)
	}
	return units, err
}

// stoppedWith returns the units that end with one of some units that stop.
func (b *bus) stoppedWith(ctx context.Context, unit string, stopping []string) ([]string, error) {
	links, err := b.properties(ctx, unit, systemdUnit, slices.Concat(stopsWith, startsWith)...)
	if errors.Is(err, proc.ErrNotFound) {
		return nil, nil
	}
	units := links.units(stopsWith...)
	for _, other := range links.units(startsWith...) {
		if err != nil || slices.Contains([]string{".device", ".slice"}, path.Ext(other)) || slices.Contains(stopping, other) {
			continue
		}
		var unneeded bool
		if unneeded, err = b.unneededWithout(ctx, other, stopping); unneeded {
			units = append(units, other)
		}
	}
	if name, isSocket := strings.CutSuffix(unit, ".socket"); isSocket && err == nil {
		// A reload makes systemd forget that the services of single connections belong to their socket.
		var socket properties
		if socket, err = b.properties(ctx, unit, systemdName+".Socket", "Accept"); socket.is("Accept") {
			name, _, _ = strings.Cut(name, "@")
			connections, err := b.matching(ctx, name+"@*.service")
			return append(units, connections...), err
		}
	}
	return units, err
}

// unneededWithout reports whether StopWhenUnneeded= stops a unit once some others have stopped.
func (b *bus) unneededWithout(ctx context.Context, unit string, stopping []string) (bool, error) {
	all, err := b.properties(ctx, unit, systemdUnit, "StopWhenUnneeded")
	if errors.Is(err, proc.ErrNotFound) {
		return false, nil
	} else if !all.is("StopWhenUnneeded") {
		return false, err
	}
	users, err := b.related(ctx, unit, startedBy...)
	for _, user := range users {
		if s, err := b.status(ctx, user); err != nil || !s.idle() && !slices.Contains(stopping, user) {
			return false, err
		}
	}
	return err == nil, err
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
