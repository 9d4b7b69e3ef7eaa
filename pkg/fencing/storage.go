package fencing

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"

	"github.com/quorate/quorate/pkg/sys/paths"
)

// Reserves reports whether an agent fences by SCSI reservations. Its "on" registers the
// machine that runs it, whichever node is named, and its target keeps running. Metadata say
// that too, but the DC does not read them, and reading them can fail.
func Reserves(agent string) bool { return agent == SCSIAgent || agent == "fence_mpath" }

// cmapPath is the parameter by which fence_scsi finds corosync-cmapctl.
const cmapPath = "corosync_cmap_path"

// ask runs the agent of an order. fence_scsi is led to this daemon's corosync-cmapctl, because
// Corosync's may be installed at the usual path; a program of another name is the user's choice.
func (o *Order) ask(ctx context.Context, action string, params map[string]string) (string, error) {
	if o.Agent != SCSIAgent || o.RunDir == "" {
		return Ask(ctx, o.Agent, action, params)
	}
	own := map[string]string{}
	maps.Copy(own, params)
	for _, name := range []string{cmapPath, "corosync-cmap-path"} { // the agent takes both spellings
		if filepath.Base(own[name]) == SCSICommand {
			delete(own, name)
		}
	}
	if own[cmapPath]+own["corosync-cmap-path"] == "" {
		own[cmapPath] = filepath.Join(o.RunDir, paths.Tools, SCSICommand)
	}
	return ask(ctx, o.Agent, action, own, "HA_RUNDIR="+o.RunDir, SCSIVariable+"="+o.Params[SCSIParameter])
}

// mayRunHere refuses an order whose success on this node would be false.
func (o *Order) mayRunHere(ctx context.Context, can abilities, params map[string]string) error {
	switch {
	case o.Self == "":
	case o.Action == "on" && can.unfences && o.Self != o.Target:
		return fmt.Errorf("%s: only %s itself can do that", o.Name(), o.Target)
	case o.Action != "on" && o.Agent == SCSIAgent && params["key"] == "":
		// The agent succeeds if the target's key is missing. That proves nothing where the disk has
		// lost its registrations or never had any, or where the keys are now made differently.
		own := maps.Clone(params)
		own["nodename"] = o.Self
		if _, err := o.ask(ctx, "status", own); err != nil {
			return fmt.Errorf("%s: the key of %s itself is not found on the disk, so it cannot cut %s off (stonith_admin --unfence %[2]s registers it): %[4]w", o.Name(), o.Self, o.Target, err)
		}
	}
	return nil
}
