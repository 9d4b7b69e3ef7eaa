package lrm

import (
	"context"
	"fmt"
	"path"
	"slices"
)

// siblingSockets returns the other sockets that the service of a socket starts for itself.
// One that stayed would start the service again for its next client.
func (b *bus) siblingSockets(ctx context.Context, socket string) ([]string, error) {
	if path.Ext(socket) != ".socket" {
		return nil, nil
	}
	services, err := b.related(ctx, socket, "Triggers")
	if err != nil || len(services) != 1 { // several are the services of single connections
		return nil, err
	}
	sockets, err := b.ownSockets(ctx, services[0])
	return slices.DeleteFunc(sockets, func(other string) bool { return other == socket }), err
}

// ownSockets returns the sockets that trigger a service and that its start starts.
func (b *bus) ownSockets(ctx context.Context, service string) ([]string, error) {
	pulled, err := b.related(ctx, service, "Requires", "Wants", "BindsTo")
	if err != nil {
		return nil, err
	}
	triggers, err := b.related(ctx, service, "TriggeredBy")
	return slices.DeleteFunc(triggers, func(other string) bool {
		return path.Ext(other) != ".socket" || !slices.Contains(pulled, other)
	}), err
}

// stopTriggers stops the socket and path units of a service that has been started during its stop. With a waiting
// client or file they would do so until the stop fails. It reports whether there were any.
func (l *LRM) stopTriggers(ctx context.Context, b *bus, op *Op, service string) bool {
	triggers, _ := b.related(ctx, service, "TriggeredBy") // the stop itself reports a bus that fails
	triggers = slices.DeleteFunc(triggers, func(unit string) bool { return path.Ext(unit) != ".socket" && path.Ext(unit) != ".path" })
	// Until the last has stopped, it can start the service and with that the others, also between two questions.
	const mostPasses = 10
	var stopped []string
	for pass, quiet := 0, 0; pass < mostPasses && quiet < 2; pass++ {
		quiet++
		for _, unit := range triggers {
			if left, _ := b.unstopped(ctx, unit); left == "" {
				continue
			}
			if quiet = 0; !slices.Contains(stopped, unit) {
				stopped = append(stopped, unit)
				l.cfg.Logger.Warn(fmt.Sprintf("%s is stopped, because it can start %s again during the stop of %s", unit, service, op.Resource))
			}
			// The service may be slow to stop, or at shutdown the daemon, and this must wait for neither.
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "ignore-dependencies")
		}
	}
	return len(stopped) > 0
}
