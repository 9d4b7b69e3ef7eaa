package lrm

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// initLibraries are the shell libraries by which distributions hand the actions of an init
// script to systemd. The last is that of Debian's postgresql, which loads the first.
var initLibraries = []string{"/lib/lsb/init-functions", "/lib/init/init-d-script", "init.d/functions", "/etc/rc.status", "/init.d-functions"}

// initScript returns the file of a resource's init script and the unit by which systemd knows it, or "".
func (l *LRM) initScript(op *Op) (file, unit string) {
	real := l.resolved(op)
	if real.Class != "lsb" && real.Class != "heartbeat" {
		return "", ""
	}
	file, _, _ = l.script(real) // a missing one fails below
	file, err := filepath.EvalSymlinks(file)
	if dir, _ := filepath.EvalSymlinks(l.cfg.LSBDir); err != nil || filepath.Dir(file) != dir {
		return "", ""
	}
	return file, strings.TrimSuffix(filepath.Base(file), ".sh") + ".service"
}

// scriptUnit returns the name under which an init script would hand its actions to systemd, or "".
func (l *LRM) scriptUnit(op *Op) string {
	file, unit := l.initScript(op)
	if file == "" {
		return ""
	}
	text, _ := os.ReadFile(file) // unreadable is as empty
	if !slices.ContainsFunc(initLibraries, func(lib string) bool { return bytes.Contains(text, []byte(lib)) }) {
		return ""
	}
	return unit
}

// findUnit sets [Op.Unit] if the resource is an init script that systemd is running as a unit.
// The unit must be seen at work: systemd also knows one for a script that bypasses it.
func (l *LRM) findUnit(ctx context.Context, op *Op) {
	name := l.scriptUnit(op)
	if op.Unit != "" || name == "" || !l.hasSystemd() {
		return
	}
	_ = l.withSystemd(ctx, func(b *bus) error { // the script itself is left then
		s, err := b.status(ctx, name)
		found, _ := b.processes(ctx, name)
		if err == nil && (!s.idle() || len(found) > 0) {
			op.Unit, err = b.realName(ctx, name)
		}
		return err
	})
}

// leftToSystemd reports whether an operation goes to systemd and not to the init script. That would only pass it on, and to
// another unit if its name was an alias that has changed. Once its unit is masked, it succeeds at everything without doing anything.
func (l *LRM) leftToSystemd(op *Op) bool {
	if op.Unit != "" && (op.Name == "stop" || op.Name == "monitor") {
		return true
	}
	name := l.scriptUnit(op)
	return name != "" && l.hasSystemd() && slices.ContainsFunc([]string{l.cfg.UnitDir, l.cfg.SystemdDir}, func(dir string) bool {
		target, _ := os.Readlink(filepath.Join(dir, name)) // no link is no mask
		return target == os.DevNull
	})
}
