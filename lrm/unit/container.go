package unit

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

const (
	docker = "docker"
	podman = "podman"
)

// monitorOf has the name of the process that an engine keeps for each running container.
var monitorOf = map[string]string{docker: "containerd-shim", podman: "conmon"}

func named(engine, name string) lrmcore.Container {
	return lrmcore.Container{Engine: engine, Filter: "name=^/?" + regexp.QuoteMeta(name) + "$"}
}

// AgentContainers returns the container of a podman resource. Its agent calls that "not running",
// and does not stop it, once its health check fails or its stop has begun.
func AgentContainers(op *lrmcore.Op) []lrmcore.Container {
	if op.Class != "ocf" || op.Type != podman {
		return nil
	}
	return []lrmcore.Container{named(podman, cmp.Or(op.Params["name"], strings.ReplaceAll(op.Resource, ":", "-")))}
}

// containersOf returns the containers that a command line starts. It reports false if Docker starts some that it does not name.
func containersOf(args []string, dir string) (started []lrmcore.Container, known bool) {
	words := strings.FieldsFunc(strings.Join(args, " "), func(r rune) bool { return strings.ContainsRune(` ="';`, r) })
	program := slices.IndexFunc(words, func(w string) bool { return slices.Contains([]string{docker, "docker-compose", podman}, path.Base(w)) })
	words = words[max(program, 0):]
	verb := slices.IndexFunc(words, func(w string) bool { return slices.Contains([]string{"run", "start", "attach", "up", "exec"}, w) })
	if program < 0 || verb < 0 || words[verb] == "exec" {
		return nil, true
	}
	engine, compose := strings.CutSuffix(path.Base(words[0]), "-compose")
	value := func(among []string, options ...string) string {
		if i := slices.IndexFunc(among, func(w string) bool { return slices.Contains(options, w) }); i >= 0 && i+1 < len(among) {
			return among[i+1]
		}
		return ""
	}
	before, after := words[:verb], words[verb+1:]
	operands := slices.DeleteFunc(slices.Clone(after), func(w string) bool { return strings.HasPrefix(w, "-") })
	switch {
	case compose || slices.Contains(before, "compose"):
		const project = "label=com.docker.compose.project"
		if home := cmp.Or(value(before, "--project-directory"), path.Dir(value(before, "-f", "--file"))); path.IsAbs(home) {
			dir = home
		} else {
			dir = path.Join("/", dir, home)
		}
		c := lrmcore.Container{Engine: engine, Filter: project + ".working_dir=" + path.Clean(dir)}
		if name := value(before, "-p", "--project-name"); name != "" {
			c.Filter = project + "=" + name
		}
		if len(operands) == 0 { // otherwise the rest of the project may be another resource
			started = append(started, c)
		}
	case words[verb] != "run":
		for _, name := range operands {
			started = append(started, named(engine, name))
		}
	case value(after, "--name") != "":
		started = append(started, named(engine, value(after, "--name")))
	}
	return started, len(started) > 0 || engine == podman
}

// noteCommand adds the containers that a command line starts, and reports whether it names them all.
func noteCommand(op *lrmcore.Op, args []string, dir string) bool {
	started, known := containersOf(args, strings.TrimPrefix(dir, "!")) // as systemd marks an optional directory
	op.Containers = lrmcore.Added(op.Containers, started...)
	return known
}

// noteClients adds the containers to which the processes of a unit lead.
func noteClients(op *lrmcore.Op, unit string, processes []procfs.Stat) {
	for _, p := range processes {
		switch {
		case op.KeepsProcesses():
		case p.Name == monitorOf[podman]:
			for _, child := range proc.Family(0, func(c *procfs.Stat) bool { return c.PPID == p.PID }) {
				if g := cgroup.Of(child.PID); g != "" && !g.Contains(cgroup.Of(p.PID)) && child.PPID == p.PID {
					op.Containers = lrmcore.Added(op.Containers, lrmcore.Container{Cgroup: g})
				}
			}
		case p.Name == docker || p.Name == "docker-compose" || p.Name == podman:
			if !noteCommand(op, procfs.Args(p.PID), procfs.Link(p.PID, "cwd")) {
				op.Wrappers = lrmcore.Added(op.Wrappers, unit)
			}
		}
	}
}

// askEngine runs docker or podman as the agent of an operation would, and returns the words of its output.
func (d *Driver) askEngine(ctx context.Context, op *lrmcore.Op, args ...string) ([]string, error) {
	// The shell looks the program up in the agent's PATH.
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `exec "$@"`, "sh"}, args...)...)
	cmd.Env, cmd.WaitDelay = d.Scripts.Environ(op), lrmcore.ProofPause
	out, _, err := realtime.Output(cmd)
	return strings.Fields(out), err
}

// LiveContainer is a container that runs or is about to be restarted.
type LiveContainer struct {
	lrmcore.Container
	id  string
	pid int
}

// LiveContainers returns those of some containers that run or are about to. After a failure there may be more.
func (d *Driver) LiveContainers(ctx context.Context, op *lrmcore.Op, containers []lrmcore.Container) (live []LiveContainer, failure error) {
	for _, c := range containers {
		if c.Engine == "" {
			if !c.Cgroup.Empty() {
				live = append(live, LiveContainer{Container: c, id: c.Cgroup.Name()})
			}
			continue
		}
		// An engine that is down cannot be asked, but then it has no monitors either.
		idle := len(proc.Family(0, func(p *procfs.Stat) bool { return p.Name == monitorOf[c.Engine] })) == 0
		ids, err := d.askEngine(ctx, op, c.Engine, "ps", "--all", "--quiet", "--no-trunc", "--filter", c.Filter)
		for i := 0; err == nil && i < len(ids); i++ {
			var state []string
			if state, err = d.askEngine(ctx, op, c.Engine, "container", "inspect", "--format", "{{.State.Pid}} {{.State.Restarting}}", ids[i]); len(state) != 2 {
				err = cmp.Or(err, fmt.Errorf("it describes %s as %q", ids[i], state))
				continue
			}
			pid, _ := strconv.Atoi(state[0])
			// podman goes on naming a process that has ended after its conmon.
			if c.Engine == podman && !strings.Contains(procfs.Read(pid, "mountinfo"), ids[i]) {
				pid = 0
			}
			if pid > 0 || state[1] == "true" {
				live = append(live, LiveContainer{c, ids[i], pid})
			}
		}
		if err != nil && !idle {
			failure = fmt.Errorf("%s: %w", c.Engine, err)
		}
	}
	return live, failure
}

// DescribeContainers words the answer of [Driver.LiveContainers]. It returns "" if all have ended.
func DescribeContainers(live []LiveContainer, err error) string {
	if len(live) > 0 {
		return fmt.Sprintf("its container %.19s still runs", live[0].id)
	} else if err != nil {
		return fmt.Sprintf("whether its container has ended is not known: %v", err)
	}
	return ""
}

// containersLeft says what is left of some containers, or returns "".
func (d *Driver) containersLeft(ctx context.Context, op *lrmcore.Op, containers []lrmcore.Container) string {
	return DescribeContainers(d.LiveContainers(ctx, op, containers))
}

// killContainers kills those that the kernel alone leads to.
func killContainers(containers []lrmcore.Container) {
	for _, c := range containers {
		c.Cgroup.Kill()
	}
}

// EndContainers ends the containers that a stop has left, and says what is left then, or returns "".
// overdue tells that they have had their time.
func (d *Driver) EndContainers(stop context.Context, op *lrmcore.Op, containers []lrmcore.Container, overdue bool) string {
	killAt, asked := proc.KillTime(stop), map[string]bool{}
	ctx, cancel := proc.WithProofTime(stop)
	defer cancel()
	for left := ""; ; time.Sleep(proc.SettlePause) {
		live, err := d.LiveContainers(ctx, op, containers)
		if ctx.Err() != nil && left != "" {
			return left
		} else if left = DescribeContainers(live, err); left == "" {
			return ""
		}
		for _, c := range live {
			first, late := !asked[c.id], overdue || time.Now().After(killAt)
			if asked[c.id] = true; first {
				d.Logger.Warn(fmt.Sprintf("the stop of %s has left its container %.19s running: ending that", op.Resource, c.id))
			}
			switch {
			case c.Engine != "" && first: // the engine would take any other end for a reason to apply the restart policy
				grace := max(0, time.Until(killAt))
				args := []string{c.Engine, "stop", c.id} // the container knows how long it needs
				if late || op.Hurried {
					args = []string{c.Engine, "stop", "-t", "0", c.id}
				}
				limited, cancel := context.WithTimeout(ctx, grace+time.Second)
				_, _ = d.askEngine(limited, op, args...) // the next list tells what it has achieved
				cancel()
			case c.Engine != "" && late:
				proc.Kill(proc.Family(0, func(p *procfs.Stat) bool { return p.PID == c.pid }))
			case late:
				c.Cgroup.Kill()
			case first:
				for _, pid := range c.Cgroup.Processes() {
					proc.Terminate(pid)
				}
			}
		}
	}
}
