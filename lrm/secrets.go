package lrm

import (
	"context"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/auth/secrets"
)

// A node that has just joined gets its first probes and its secrets at the same
// time, so probes and starts wait briefly for a secret that is missing.
const (
	secretWait = 3 * time.Second
	secretPoll = 50 * time.Millisecond
)

// revealSecrets fills in the secret parameters of the operation to be executed,
// and returns which is missing. Only a start fails for that: a stop or monitor is
// tried all the same, because most need no password.
func revealSecrets(ctx context.Context, op *lrmcore.Op) (missing error) {
	if agents.IsAddress(op.Class, op.Provider, op.Type) {
		return nil // the daemon and the guard read these parameters themselves
	}
	configured := op.Params
	for waited := time.Duration(0); ; waited += secretPoll {
		op.Params, missing = secrets.Resolve(op.Resource, configured)
		if missing == nil || waited >= secretWait || !lrmcore.IsProbe(op) && !lrmcore.Activates(op.Name) {
			return missing
		}
		select {
		case <-ctx.Done():
			return missing
		case <-time.After(secretPoll):
		}
	}
}

// secretMissing is the result of a start without its secret. It rules out this
// node only: another one may have the secret.
func secretMissing(r lrmcore.Result, missing error) lrmcore.Result {
	r.RC, r.Status, r.ExitReason = lrmcore.ErrInstalled, lrmcore.Done, missing.Error()
	return r
}

// concealSecrets takes the secrets out of a result again.
func concealSecrets(r lrmcore.Result, configured *lrmcore.Op, missing error) lrmcore.Result {
	r.Output, r.ExitReason = secrets.Mask(r.Output, r.Op.Params), secrets.Mask(r.ExitReason, r.Op.Params)
	r.Op.Params = configured.Params
	switch {
	case missing == nil || r.RC == lrmcore.OK || r.RC == lrmcore.NotRunning || r.RC == lrmcore.RunningPromoted:
	case r.RC == lrmcore.ErrConfigured: // which would stop the resource on all nodes
		r = secretMissing(r, missing)
	case r.ExitReason == "":
		r.ExitReason = missing.Error()
	default:
		r.ExitReason += "; " + missing.Error()
	}
	return r
}
