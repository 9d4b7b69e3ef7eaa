package proc

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
)

// Reasons why an operation cannot be carried out, or was ended.
var (
	// ErrName indicates a resource or agent name that could lead out of the
	// agents' folders.
	ErrName = errors.New("name is empty or holds a slash, two dots or a control character")
	// ErrNotFound indicates that there is neither a script nor a built-in agent.
	ErrNotFound = errors.New("agent is not installed")
	// ErrClass indicates a class of agents that cannot be executed.
	ErrClass = errors.New("class of agents is not supported")
	// ErrTimeout ends an operation whose time is over.
	ErrTimeout = errors.New("timed out")
)

// NotRunnable is the result where there is no script to run.
func NotRunnable(r lrmcore.Result, err error) lrmcore.Result {
	// A failed probe counts as a second copy, and would have the service restarted where it runs.
	broken := errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.ENOEXEC) || errors.Is(err, syscall.ELOOP)
	switch {
	case errors.Is(err, ErrNotFound), errors.Is(err, fencing.ErrNoAgent), broken && lrmcore.IsProbe(&r.Op):
		r.RC, r.Status, r.ExitReason = lrmcore.ErrInstalled, lrmcore.Done, err.Error()
		return r
	case errors.Is(err, ErrClass):
		r.RC, r.Status, r.ExitReason = lrmcore.ErrUnimplemented, lrmcore.NotSupported, err.Error()
		return r
	case errors.Is(err, syscall.ENOEXEC), errors.Is(err, syscall.ENAMETOOLONG), errors.Is(err, syscall.ELOOP):
		return lrmcore.Fail(r, lrmcore.ErrInstalled, err.Error())
	case errors.Is(err, syscall.E2BIG):
		return lrmcore.Fail(r, lrmcore.ErrConfigured, err.Error())
	case errors.Is(err, os.ErrPermission):
		return lrmcore.Fail(r, lrmcore.ErrPerm, err.Error())
	}
	return lrmcore.Fail(r, lrmcore.ErrGeneric, err.Error())
}

// Interrupted is the result of an operation that was not let end.
func Interrupted(r lrmcore.Result, cause error, tree, reason, output string) lrmcore.Result {
	op := &r.Op
	r.RC, r.Output = lrmcore.ErrGeneric, output
	if errors.Is(cause, ErrTimeout) {
		r.Status = lrmcore.TimedOut
		r.ExitReason = fmt.Sprintf("%s of %s did not end within %s and was killed", op.Name, op.Resource, op.Timeout)
	} else {
		r.Status = lrmcore.Failed
		r.ExitReason = fmt.Sprintf("%s of %s was killed: %v", op.Name, op.Resource, cause)
	}
	if reason != "" {
		r.ExitReason += "; it said: " + reason
	}
	if tree != "" {
		r.ExitReason += "; running were: " + tree
	}
	return r
}
