package unit

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// initLibraries are the shell libraries by which distributions hand the actions of an init
// script to systemd. The last is that of Debian's postgresql, which loads the first.
var initLibraries = []string{"/lib/lsb/init-functions", "/lib/init/init-d-script", "init.d/functions", "/etc/rc.status", "/init.d-functions"}

// initScript returns the file of a resource's init script and the unit by which systemd knows it, or "".
func (d *Driver) initScript(op *lrmcore.Op) (file, unit string) {
	real := d.Scripts.Resolved(op)
	if real.Class != "lsb" && real.Class != "heartbeat" {
		return "", ""
	}
	file, _, _ = d.Scripts.Find(real) // a missing one fails below
	file, err := filepath.EvalSymlinks(file)
	if dir, _ := filepath.EvalSymlinks(d.LSBDir); err != nil || filepath.Dir(file) != dir {
		return "", ""
	}
	return file, strings.TrimSuffix(filepath.Base(file), ".sh") + ".service"
}

// scriptUnit returns the name under which an init script would hand its actions to systemd, or "".
func (d *Driver) scriptUnit(op *lrmcore.Op) string {
	file, unit := d.initScript(op)
	if file == "" {
		return ""
	}
	text, _ := os.ReadFile(file) // unreadable is as empty
	if !slices.ContainsFunc(initLibraries, func(lib string) bool { return bytes.Contains(text, []byte(lib)) }) {
		return ""
	}
	return unit
}

// Find sets [Op.Unit] if the resource is an init script that systemd is running as a unit.
// The unit must be seen at work: systemd also knows one for a script that bypasses it.
func (d *Driver) Find(ctx context.Context, op *lrmcore.Op) {
	name := d.scriptUnit(op)
	if op.Unit != "" || name == "" || !d.hasSystemd() {
		return
	}
	_ = d.withSystemd(ctx, func(b *bus) error { // the script itself is left then
		s, err := b.status(ctx, name)
		found, _ := b.processes(ctx, name)
		if err == nil && (!s.idle() || len(found) > 0) {
			op.Unit, err = b.realName(ctx, name)
		}
		return err
	})
}

// LeftToSystemd reports whether an operation goes to systemd and not to the init script. That would only pass it on, and to
// another unit if its name was an alias that has changed. Once its unit is masked, it succeeds at everything without doing anything.
func (d *Driver) LeftToSystemd(op *lrmcore.Op) bool {
	if op.Unit != "" && (op.Name == "stop" || op.Name == "monitor") {
		return true
	}
	name := d.scriptUnit(op)
	return name != "" && d.hasSystemd() && slices.ContainsFunc([]string{d.UnitDir, d.SystemdDir}, func(dir string) bool {
		target, _ := os.Readlink(filepath.Join(dir, name)) // no link is no mask
		return target == os.DevNull
	})
}
