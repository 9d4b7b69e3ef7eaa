package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A hold is a drop-in that makes systemd skip a unit which an earlier resource pulls in, so that it
// starts only in its turn, after all that it is ordered after. Its condition is the absence of the
// drop-in itself, so its removal needs no reload of systemd, for which a stop may have no time.

// holdName names the holds that one resource puts on the units of another. Either may be "*".
func holdName(by, on string) string {
	on, _, _ = strings.Cut(on, ":") // the instances of a clone share a unit
	return "quorate-hold+" + by + "+" + on + ".conf"
}

// holdLater holds the units of the later resources that a start would pull in.
func (l *LRM) holdLater(ctx context.Context, op *Op, pulled []pulledUnit) error {
	for _, p := range pulled {
		if !p.Later || p.up || p.triggered {
			continue
		}
		name := holdName(op.Resource, p.Resource)
		text := fmt.Sprintf("[Unit]\nConditionPathExists=!%s\n", filepath.Join(l.cfg.SystemdDir, p.unit+".d", name))
		err := l.withSystemd(ctx, func(b *bus) error {
			written, err := l.writeDropIn(ctx, b, p.unit, name, text)
			if written && err != nil {
				_ = os.Remove(filepath.Join(l.cfg.SystemdDir, p.unit+".d", name)) // or the next attempt would take it for loaded
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// unhold lets a resource start. Its unit may be held under a name that the resource had before.
func (l *LRM) unhold(op *Op) {
	l.removeHolds("*", holdName("*", op.Resource))
	if unit := cmp.Or(l.unitOf(op), l.scriptUnit(op)); unit != "" {
		l.removeHolds(strings.ReplaceAll(unit, `\`, `\\`), holdName("*", "*"))
	}
}

// removeHolds removes the drop-ins of a [holdName] from the units that match a pattern.
func (l *LRM) removeHolds(units, name string) {
	files, _ := filepath.Glob(filepath.Join(l.cfg.SystemdDir, units+".d", name))
	for _, file := range files {
		_ = os.Remove(file) // one that stays makes the start of its unit fail
	}
}
