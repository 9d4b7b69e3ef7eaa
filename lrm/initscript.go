package lrm

import (
	"bytes"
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
