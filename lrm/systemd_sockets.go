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
	pulled, err := b.related(ctx, services[0], "Requires", "Wants", "BindsTo")
	if err != nil {
		return nil, err
	}
	triggers, err := b.related(ctx, services[0], "TriggeredBy")
	return slices.DeleteFunc(triggers, func(other string) bool {
		return other == socket || path.Ext(other) != ".socket" || !slices.Contains(pulled, other)
	}), err
}

// stopTriggers stops the socket and path units of a service that has been started during its stop. With a waiting
// client or file they would do so until the stop fails. It reports whether there were any.
func (l *LRM) stopTriggers(ctx context.Context, b *bus, op *Op, service string) (found bool) {
	triggers, _ := b.related(ctx, service, "TriggeredBy") // the stop itself reports a bus that fails
	for _, unit := range triggers {
		if kind := path.Ext(unit); kind != ".socket" && kind != ".path" {
			continue
		}
		if s, err := b.state(ctx, unit); err != nil || s.stopped() {
			continue
		}
		if found = true; !b.mayBeStopping(ctx, unit) {
			l.cfg.Logger.Warn(fmt.Sprintf("%s is stopped, because it can start %s again during the stop of %s", unit, service, op.Resource))
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "replace")
		}
	}
	return found
}
