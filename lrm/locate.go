package lrm

import (
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/script"
)

// Locate tells what would carry an operation out. It returns the operation with the class that is
// executed, and the script, which is "" for a built-in agent or a unit of systemd. An error says
// why the script cannot be run.
func Locate(cfg Config, op lrmcore.Op) (real lrmcore.Op, file string, err error) {
	if err := script.CheckNames(&op); err != nil {
		return op, "", err
	}
	l := bare(cfg)
	l.scripts.Resolve(&op)
	l.resolveShipped(&op)
	if _, builtin := l.builtin(&op); builtin || op.Class == "systemd" {
		return op, "", nil
	}
	file, _, err = l.scripts.Find(&op)
	return op, file, err
}
