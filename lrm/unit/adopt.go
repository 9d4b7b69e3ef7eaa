package unit

import (
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// AdoptSessions moves the processes that a unit has put into sessions under version 0.3.0 back into its cgroup.
// That version marked them with a hash of the unit's name.
func (d *Driver) AdoptSessions(op *lrmcore.Op) {
	unit, hash := d.Of(op), fnv.New64a()
	hash.Write([]byte(unit))
	sessions := proc.SessionsWith(proc.Mark{File: "environ", Text: fmt.Sprintf("QUORATE_UNIT=%016x", hash.Sum64())})
	if len(sessions) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second) // the lease runs meanwhile
	defer cancel()
	err := d.withSystemd(ctx, func(b *bus) error {
		service, err := b.service(ctx, unit, "ControlGroup", "KillMode")
		// A service that spares its children, as sshd does, has opened those sessions for others.
		if mode := service.text("KillMode"); err != nil || mode == "process" || mode == "none" {
			return err
		}
		target := cgroup.At(service.text("ControlGroup"))
		if target == "" {
			return fmt.Errorf("unit %s has no cgroup", unit)
		}
		for _, session := range sessions {
			if err := session.MoveTo(target); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		d.Logger.Warn(fmt.Sprintf("the stop of %s may miss processes in a login session; end those when you restart it: %v", op.Resource, err))
	}
}
