// Package takeover makes the cluster the only one to start and stop this node's server of a database, without interrupting it.
package takeover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/postgres/definition"
	"github.com/quorate/quorate/pkg/postgres/server"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Run takes the server from systemd and Debian's tools, and moves its processes below the cgroup of its resource.
// It may be repeated after an interruption at any point.
func Run(ctx context.Context, s definition.Spec, resource cgroup.Group) error {
	i, err := server.Locate(s)
	if err != nil {
		return err
	}
	postmaster, _ := i.Processes()
	var units []string
	if dir := filepath.Dir(i.ConfigFile()); dir != i.Path {
		units = append(units, fmt.Sprintf("postgresql@%d-%s.service", s.Version, filepath.Base(dir)))
		if err := i.AsOwner(func() error { return atomicfile.Durable(filepath.Join(dir, "start.conf"), []byte(startConf), 0o644) }); err != nil {
			return err
		}
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return contain(i, resource)
	}
	for _, unit := range []string{fmt.Sprintf("postgresql-%d.service", s.Version), "postgresql.service", cgroup.Of(postmaster.PID).Name()} {
		if strings.HasSuffix(unit, ".service") && !slices.Contains(units, unit) && runsServer(ctx, unit, i.Path, postmaster.PID) {
			units = append(units, unit)
		}
	}
	for _, unit := range units {
		if err := release(ctx, unit); err != nil {
			return err
		}
	}
	return contain(i, resource)
}

const startConf = "# Only Quorate starts this cluster. It has replaced this file, which said auto or manual.\ndisabled\n"

// A failed condition, unlike a mask, lets the units start that require this one.
const neverStart = `# Only Quorate starts this server. Delete this file if the database has left the cluster.
[Unit]
ConditionPathExists=/only-quorate-starts
`

// leaveRunning makes the stop of a unit do nothing. systemd has no other way to forget a process.
const leaveRunning = `[Service]
ExecStop=
ExecStopPost=
KillMode=none
Restart=no
RuntimeDirectoryPreserve=yes
`

func systemctl(ctx context.Context, args ...string) (string, error) {
	out, said, err := realtime.Output(exec.CommandContext(ctx, "systemctl", args...))
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(said))
	}
	return strings.TrimSpace(out), nil
}

func property(ctx context.Context, unit, name string) (string, error) {
	return systemctl(ctx, "show", "--value", "--property="+name, "--", unit)
}

// runsServer reports whether a unit has the postmaster as its main process, or would start one in the directory, as those of RPM packages say.
func runsServer(ctx context.Context, unit, data string, postmaster int) bool {
	main, _ := property(ctx, unit, "MainPID") // a unit that does not exist has neither
	environment, _ := property(ctx, unit, "Environment")
	return postmaster != 0 && main == strconv.Itoa(postmaster) || slices.ContainsFunc(strings.Fields(environment), func(variable string) bool {
		dir, ok := strings.CutPrefix(variable, "PGDATA=")
		return ok && filepath.Clean(dir) == data
	})
}

// release leaves a unit inactive for good, and its processes running.
func release(ctx context.Context, unit string) error {
	file := filepath.Join("/etc/systemd/system", unit+".d", "zzz-quorate-postgres.conf")
	load := func(text string) error {
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), atomicfile.Durable(file, []byte(text), 0o644)); err != nil {
			return err
		}
		_, err := systemctl(ctx, "daemon-reload")
		return err
	}
	if err := load(neverStart + leaveRunning); err != nil {
		return err
	}
	mode, err1 := property(ctx, unit, "KillMode")
	command, err2 := property(ctx, unit, "ExecStop")
	if err := errors.Join(err1, err2); err != nil {
		return err
	} else if mode != "none" || command != "" {
		return fmt.Errorf("a later drop-in of %s overrides %s, so systemd cannot give the server up; see systemctl cat %[1]s", unit, file)
	}
	// The units that require it go on running.
	if _, err := systemctl(ctx, "stop", "--job-mode=ignore-dependencies", "--", unit); err != nil {
		return err
	}
	return load(neverStart) // systemd complains of KillMode=none at each reload
}

// contain puts the server within reach of force. The postmaster goes first, so its new children need no move.
func contain(i server.Instance, resource cgroup.Group) error {
	postmaster, _ := i.Processes()
	if postmaster.PID == 0 || resource == "" {
		return nil
	}
	group := cgroup.Of(postmaster.PID)
	if !resource.Contains(group) {
		var err error
		if group, err = resource.Create(cgroup.OperationName("start", 0)); err != nil {
			return err
		}
	}
	err := group.Add(postmaster.PID)
	_, all := i.Processes()
	for _, p := range all {
		err = errors.Join(err, group.Add(p.PID))
	}
	return err
}
