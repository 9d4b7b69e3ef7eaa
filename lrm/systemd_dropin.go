package lrm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Drop-ins apply in the order of their names, and ours must come after the override.conf
// of "systemctl edit". A unit that an earlier version started has the former name.
const (
	dropInName       = "zzz-quorate.conf"
	formerDropInName = "50-quorate.conf"
)

// dropIn is what a unit under the cluster's control gets, or "" for nothing. At shutdown
// systemd leaves its stop to the cluster, and it never restarts a service by itself.
func dropIn(unit, before string) string {
	text := fmt.Sprintf("[Unit]\nDescription=Cluster Controlled %s\nBefore=%s\n", strings.TrimSuffix(unit, ".service"), before)
	switch filepath.Ext(unit) {
	case ".service":
		return text + "\n[Service]\nRestart=no\nRestartForceExitStatus=\nEnvironment=" + unitMark(unit) + "\n"
	case ".mount":
		return text + "\n" + noLazyUnmount
	case ".socket", ".timer", ".path":
		return text
	}
	return ""
}

// takeUnit tells systemd that the cluster controls a unit.
func (l *LRM) takeUnit(ctx context.Context, b *bus, unit string) error {
	return l.setDropIn(ctx, b, unit, dropIn(unit, l.orderedBefore(ctx, b)))
}

// writeDropIn reports whether the text is new.
func (l *LRM) writeDropIn(ctx context.Context, b *bus, unit, name, text string) (bool, error) {
	file := filepath.Join(l.cfg.SystemdDir, unit+".d", name)
	if old, _ := os.ReadFile(file); string(old) == text {
		return false, nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return false, fmt.Errorf("unit %s: %w", unit, err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return false, fmt.Errorf("unit %s: %w", unit, err)
	}
	return true, b.reload(ctx)
}

func (l *LRM) setDropIn(ctx context.Context, b *bus, unit, text string) error {
	if changed, err := l.writeDropIn(ctx, b, unit, dropInName, text); !changed || err != nil {
		return err
	}
	if s, err := b.service(ctx, unit); err == nil && s.restart != "" && s.restart != "no" {
		l.cfg.Logger.Warn(fmt.Sprintf("a drop-in after %s gives %s Restart=%s, so systemd hides its failures from the cluster: see systemctl cat %[2]s", dropInName, unit, s.restart))
	}
	return nil
}

// isTaken reports whether a unit is between takeUnit and returnUnit.
func (l *LRM) isTaken(unit string) bool {
	_, err := os.Stat(filepath.Join(l.cfg.SystemdDir, unit+".d", dropInName))
	return err == nil
}

// returnUnit takes back what takeUnit did. If hurried, it leaves the reload to [LRM.reloadIfOwed].
func (l *LRM) returnUnit(ctx context.Context, b *bus, unit string, hurried bool) error {
	dir, removed := filepath.Join(l.cfg.SystemdDir, unit+".d"), false
	for _, name := range []string{dropInName, formerDropInName} {
		err := os.Remove(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("unit %s: %w", unit, err)
		}
		removed = removed || err == nil
	}
	if !removed {
		return nil
	}
	_ = os.Remove(dir) // stays while the administrator has files in it
	if hurried {
		l.reloadOwed.Store(true)
		return nil
	}
	return b.reload(ctx)
}

// reloadIfOwed has systemd forget the drop-ins that stops have removed while a deadline ran. systemd answers
// nothing during a reload, which can take seconds, so that must wait until all of them are done.
func (l *LRM) reloadIfOwed() {
	if !l.reloadOwed.Swap(false) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(l.open, time.Minute)
		defer cancel()
		if err := l.withSystemd(ctx, func(b *bus) error { return b.reload(ctx) }); err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("stopped units may keep the cluster's settings until systemctl daemon-reload: %v", err))
		}
	}()
}
