package fencing

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
)

// ErrPoweredOff indicates a device that answers, and reports its target as off.
var ErrPoweredOff = errors.New("the device reports it as powered off")

// Probe tests whether the device of an order could fence its target, without changing
// anything. It asks for the target's power state; an agent that cannot tell is asked for
// its list of targets, or else whether the device answers at all.
func Probe(ctx context.Context, o *Order) error {
	o, err := o.withSecrets()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	can := describe(ctx, o.Agent)
	params := o.parameters(can)
	if can.actions["status"] {
		if o.Check != "status" {
			if err := o.known(ctx, can, params); err != nil {
				return err
			}
		}
		_, err := o.ask(ctx, "status", params)
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() == 2 {
			return fmt.Errorf("%w (%w)", ErrPoweredOff, err)
		}
		return err
	}
	if _, err := o.ask(ctx, "monitor", o.Params); err != nil || !can.actions["list"] {
		return err
	}
	listed := *o
	listed.Check = "dynamic-list"
	return listed.known(ctx, can, params)
}
