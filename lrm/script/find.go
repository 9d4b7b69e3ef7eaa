package script

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/fencing"
)

// CheckNames refuses names that could lead out of the agents' folders, and
// parameters that an environment cannot hold.
func CheckNames(op *lrmcore.Op) error {
	typ := op.Type
	if op.Class == "stonith" {
		typ = strings.TrimPrefix(typ, "external/")
	}
	if (op.Class == "lsb" || op.Class == "service") && filepath.IsAbs(typ) { // an init script by its full path
		typ = strings.ReplaceAll(typ, "/", "_")
	}
	for _, n := range []struct{ what, name string }{
		{"resource", op.Resource}, {"class", op.Class}, {"provider", op.Provider}, {"type", typ}, {"operation", op.Name},
	} {
		if n.what == "provider" && n.name == "" && op.Class != "ocf" {
			continue
		}
		if n.name == "" || strings.Contains(n.name, "..") || strings.ContainsFunc(n.name, func(r rune) bool { return r == '/' || r < ' ' || r == 0x7f }) {
			return fmt.Errorf("%s %q: %w", n.what, n.name, proc.ErrName)
		}
	}
	for k, v := range op.Params {
		if k == "" || strings.ContainsAny(k, "=\x00") || strings.ContainsRune(v, 0) {
			return fmt.Errorf("parameter %q of %s cannot be passed to an agent: its name holds '=' or its value a NUL", k, op.Resource)
		}
	}
	return nil
}

// Find returns the program of an operation's agent and its arguments.
func (d *Driver) Find(op *lrmcore.Op) (file string, args []string, err error) {
	action := op.Name
	status := action
	if action == "monitor" {
		status = "status"
	}
	switch op.Class {
	case "ocf":
		file = filepath.Join(d.OCFRoot, "resource.d", op.Provider, op.Type)
		return file, []string{action}, executable(file)
	case "lsb":
		if file = op.Type; !filepath.IsAbs(file) {
			file = filepath.Join(d.LSBDir, file)
		}
		return file, []string{status}, executable(file)
	case "heartbeat":
		file = filepath.Join(d.HeartbeatDir, op.Type)
		if executable(file) != nil {
			if other := filepath.Join(d.LSBDir, op.Type); executable(other) == nil {
				file = other
			}
		}
		return file, append(Positional(op.Params), status), executable(file)
	}
	if op.Class == "stonith" {
		c, err := fencing.NewCall(op.Type, "monitor", op.Params)
		return c.Path, c.Args, err
	}
	return "", nil, fmt.Errorf("%s:%s: %w: %s", op.Class, op.Type, proc.ErrClass, op.Class)
}

// Positional returns the parameters "1", "2", … in order.
func Positional(params map[string]string) []string {
	var args []string
	for i := 1; ; i++ {
		v, ok := params[fmt.Sprint(i)]
		if !ok {
			return args
		}
		args = append(args, v)
	}
}

// executable tells whether the file can be run.
func executable(file string) error {
	st, err := os.Stat(file)
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%s: %w", file, proc.ErrNotFound)
	case err != nil:
		return err
	case st.IsDir():
		return fmt.Errorf("%s is a folder: %w", file, proc.ErrNotFound)
	case st.Mode()&0o111 == 0:
		return fmt.Errorf("%s may not be executed: %w", file, os.ErrPermission)
	}
	return nil
}

// Resolved returns the operation with the class that executes it here.
func (d *Driver) Resolved(op *lrmcore.Op) *lrmcore.Op {
	real := *op
	d.Resolve(&real)
	return &real
}

// Resolve replaces class service by the class that has such an agent here: an
// init script before a unit of systemd.
func (d *Driver) Resolve(op *lrmcore.Op) {
	if op.Class != "service" {
		return
	}
	if filepath.IsAbs(op.Type) || executable(filepath.Join(d.LSBDir, op.Type)) == nil {
		op.Class = "lsb"
		return
	}
	op.Class = "systemd"
}
