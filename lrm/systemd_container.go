package lrm

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

// A container runs outside the cgroup of its unit, and outlives the client or conmon in it. When that process
// fails, systemd skips ExecStop=, and the unit is empty although its container still runs.

var (
	dockerPrograms = []string{"docker", "docker-compose"}
	podmanPrograms = []string{"podman", "podman-compose"}
)

func (c unitCommand) callsContainerEngine() bool {
	return c.calls(dockerPrograms) || c.calls(podmanPrograms)
}

func (c unitCommand) calls(programs []string) bool {
	return slices.ContainsFunc(strings.Fields(c.Path+" "+strings.Join(c.Args, " ")), func(word string) bool { return slices.Contains(programs, path.Base(word)) })
}

// endsContainer reports whether a command has the words of one that ends a running container.
func (c unitCommand) endsContainer() bool {
	words := strings.Fields(strings.Join(c.Args, " "))
	has := func(wanted ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(wanted, word) })
	}
	return c.callsContainerEngine() && (has("stop", "kill", "down") || has("rm") && has("-f", "--force"))
}

// usesDocker reports whether a unit's stop is left to Docker's daemon, whose containers force cannot reach.
func (b *bus) usesDocker(ctx context.Context, unit string) bool {
	if !strings.HasSuffix(unit, ".service") {
		return false
	}
	commands, _ := b.stopCommands(ctx, unit) // the list of its processes reports a bus that fails
	return slices.ContainsFunc(commands, func(c unitCommand) bool { return c.calls(dockerPrograms) })
}

// owedContainerStop returns the ExecStop= lines of a failed unit if they stop a container and may not have run.
// A wrapper is left to [bus.unstoppedWrapper].
func (b *bus) owedContainerStop(ctx context.Context, op *Op, unit string) ([]unitCommand, error) {
	if slices.Contains(op.Wrappers, unit) || !strings.HasSuffix(unit, ".service") {
		return nil, nil
	}
	if missed, err := b.mayHaveMissedStop(ctx, unit); !missed || err != nil {
		return nil, err
	}
	commands, err := b.stopCommands(ctx, unit)
	if err != nil || !slices.ContainsFunc(commands, unitCommand.callsContainerEngine) {
		return nil, err
	}
	var post []unitCommand
	all, err := b.properties(ctx, unit, systemdName+".Service", "ExecStopPost")
	if v, ok := all["ExecStopPost"]; ok {
		err = v.Store(&post)
	}
	if err != nil || slices.ContainsFunc(post, unitCommand.endsContainer) { // systemd never skips those
		return nil, err
	}
	return commands, nil
}

// stopContainers runs the container stops that a unit and its parts owe. Their exit codes are ignored,
// because an engine also fails if the container has been removed.
func (l *LRM) stopContainers(ctx context.Context, b *bus, op *Op, unit string) error {
	units, err := b.withParts(ctx, unit)
	if err != nil {
		return err
	}
	for _, part := range units {
		commands, err := b.owedContainerStop(ctx, op, part)
		if err != nil {
			return err
		} else if len(commands) == 0 {
			continue
		}
		l.cfg.Logger.Info(fmt.Sprintf("unit %s has failed, and its container may still run: running its ExecStop=", part))
		if err := b.runAs(ctx, part, commands); err != nil {
			return fmt.Errorf("%w: running ExecStop= of the failed unit %s: %w", ErrSystemd, part, err)
		}
		b.manager.CallWithContext(ctx, systemdManager+".ResetFailedUnit", 0, part) // otherwise they only run again
	}
	return nil
}

// unitProperty is a setting of a transient unit.
type unitProperty struct {
	Name  string
	Value dbus.Variant
}

// runAs runs commands in a transient unit with the user and environment of a service, and waits for their end.
func (b *bus) runAs(ctx context.Context, service string, commands []unitCommand) error {
	settings, err := b.environmentOf(ctx, service)
	if err != nil {
		return err
	}
	type execLine struct {
		Path    string
		Args    []string
		MayFail bool
	}
	var lines []execLine
	for _, c := range commands {
		lines = append(lines, execLine{c.Path, c.Args, true})
	}
	// With the default dependencies it could not start during a shutdown.
	settings = append(settings, unitProperty{"Type", dbus.MakeVariant("oneshot")}, unitProperty{"DefaultDependencies", dbus.MakeVariant(false)},
		unitProperty{"CollectMode", dbus.MakeVariant("inactive-or-failed")}, unitProperty{"ExecStart", dbus.MakeVariant(lines)})
	name := fmt.Sprintf("quorate-stop-%d.service", time.Now().UnixNano())
	var auxiliary []struct {
		Name     string
		Settings []unitProperty
	}
	if err := b.manager.CallWithContext(ctx, systemdManager+".StartTransientUnit", 0, name, "ignore-dependencies", settings, auxiliary).Err; err != nil {
		return err
	}
	for ; ; time.Sleep(proofPause) {
		if kind, err := b.jobType(ctx, name); errors.Is(err, ErrNotFound) {
			return nil
		} else if kind == "" {
			return err
		}
	}
}

// environmentOf returns the settings of a service that decide which engine and container its commands reach.
func (b *bus) environmentOf(ctx context.Context, service string) (settings []unitProperty, err error) {
	all, err := b.properties(ctx, service, systemdName+".Service", "User", "Group", "WorkingDirectory", "Environment", "EnvironmentFiles")
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"User", "Group"} {
		if value, _ := all[name].Value().(string); value != "" {
			settings = append(settings, unitProperty{name, all[name]})
		}
	}
	// systemd reports a directory that may be missing with "!", and takes it with "-".
	if dir, _ := all["WorkingDirectory"].Value().(string); dir != "" {
		settings = append(settings, unitProperty{"WorkingDirectory", dbus.MakeVariant("-" + strings.TrimPrefix(dir, "!"))})
	}
	var variables []string
	var files []struct {
		Path     string
		Optional bool
	}
	err = errors.Join(all["Environment"].Store(&variables), all["EnvironmentFiles"].Store(&files))
	for i := range files {
		files[i].Optional = true
	}
	return append(settings, unitProperty{"Environment", dbus.MakeVariant(variables)}, unitProperty{"EnvironmentFiles", dbus.MakeVariant(files)}), err
}
