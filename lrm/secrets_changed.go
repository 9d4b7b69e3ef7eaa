package lrm

import (
	"fmt"
	"maps"

	"github.com/quorate/quorate/pkg/secrets"
)

// An agent may find its service by a secret parameter. Unlike a change of the CIB, a new secret
// restarts nothing, so a stop with it can miss the service. A new password must be used, though.

// startSecrets holds, in memory only, the secrets with which a service came up.
type startSecrets struct {
	values map[string]string
	missed bool // by a stop with the current ones
}

// secretsOf picks the secrets of an operation from its revealed parameters.
func secretsOf(op *Op, revealed map[string]string) map[string]string {
	values := maps.Clone(revealed)
	maps.DeleteFunc(values, func(name, _ string) bool { return op.Params[name] != secrets.Placeholder })
	return values
}

func (l *LRM) startSecretsOf(resource string) (startSecrets, bool) {
	stored, _ := l.startedWith.Load(resource)
	s, ok := stored.(startSecrets)
	return s, ok
}

// checkSecrets remembers the secrets of a start, and fails a stop with others that has left the service running.
func (l *LRM) checkSecrets(r *Result, revealed map[string]string) {
	op := &r.Op
	current := secretsOf(op, revealed)
	start, known := l.startSecretsOf(op.Resource)
	switch {
	case op.Name != "stop":
		if !known && len(current) > 0 && (activates(op.Name) || probe(op) && r.Status == Done && running(r.RC)) {
			l.startedWith.Store(op.Resource, startSecrets{values: current})
		}
	case !known || r.Status != Done:
	case !maps.Equal(start.values, current) && len(l.processesOf(op.Resource)) > 0:
		l.startedWith.Store(op.Resource, startSecrets{values: start.values, missed: true})
		r.RC, r.ExitReason = ErrGeneric, "a secret parameter has changed, and the service still runs"
	case r.RC == OK:
		l.startedWith.Delete(op.Resource)
	}
}

// missedBySecret reports whether a stop is worth repeating with the secrets of the start.
func (l *LRM) missedBySecret(op *Op) bool {
	start, _ := l.startSecretsOf(op.Resource)
	if start.missed {
		l.cfg.Logger.Warn(fmt.Sprintf("%s still runs after a stop with changed secrets: the stop is repeated with those of its start", op.Resource))
	}
	return start.missed
}

// restoreSecrets gives one repeated stop the secrets of the start. Later stops use the current ones again.
func (l *LRM) restoreSecrets(op *Op) {
	if start, _ := l.startSecretsOf(op.Resource); start.missed && op.Name == "stop" {
		params := map[string]string{}
		maps.Copy(params, op.Params)
		maps.Copy(params, start.values)
		op.Params = params
		l.startedWith.Store(op.Resource, startSecrets{values: start.values})
	}
}
