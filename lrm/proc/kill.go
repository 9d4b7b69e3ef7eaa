package proc

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// ReapPause lets init reap a dead service, which an agent that looks at a pid file would take for running.
const ReapPause = 100 * time.Millisecond

// KillWait is how long a killed process may take to be gone.
const KillWait = time.Second

// KillAll kills a process group and a cgroup with all their descendants. It returns who was killed.
func KillAll(pgid int, cg cgroup.Group, hide func(string) string) string {
	tree := treeOf(pgid, cg, nil)
	defer killTree(pgid, cg, tree)
	return Describe(tree, hide)
}

// trapWait is how long a script may clean up before it is killed.
const trapWait = 100 * time.Millisecond

// TerminateAll is [KillAll] after a TERM to the script, so that it can remove a lock which would fail its stop.
// Its children get none, or a script that ignores it would go on as if they had finished.
func TerminateAll(pgid int, cg cgroup.Group, hide func(string) string) string {
	tree := treeOf(pgid, cg, nil)
	names := Describe(tree, hide)
	if len(tree) > 0 && tree[0].PID == pgid && unix.Kill(pgid, unix.SIGTERM) == nil {
		for end := time.Now().Add(trapWait); tree[0].Runs() && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		tree = treeOf(pgid, cg, tree)
	}
	killTree(pgid, cg, tree)
	return names
}

// treeOf returns the processes of a process group and of a control group, some known ones, and their descendants.
func treeOf(pgid int, cg cgroup.Group, known []procfs.Stat) []procfs.Stat {
	inGroup := cg.Processes()
	return Family(pgid, func(p *procfs.Stat) bool {
		return p.PGID == pgid || slices.Contains(inGroup, p.PID) || slices.ContainsFunc(known, p.Same)
	})
}

func killTree(pgid int, cg cgroup.Group, tree []procfs.Stat) {
	_ = unix.Kill(-pgid, unix.SIGKILL) // gone already is as good
	Kill(tree)
	cg.Kill()
}

// Kill kills processes, but none that has got the number of one meanwhile.
func Kill(ps []procfs.Stat) {
	for _, p := range ps {
		if now, err := procfs.ReadStat(p.PID); err == nil && p.Same(now) {
			_ = unix.Kill(p.PID, unix.SIGKILL)
		}
	}
}

// Terminate asks a process to end. One that has gone already is as good.
func Terminate(pid int) {
	_ = unix.Kill(pid, unix.SIGTERM)
	_ = unix.Kill(pid, unix.SIGCONT) // a suspended one handles no signal
}

// KillFound kills some processes of a resource, and logs that.
func KillFound(log *slog.Logger, resource string, found []procfs.Stat) {
	Kill(found)
	LogKilled(log, resource, found)
}

// LogKilled logs the processes of a resource that were killed, if there are any.
func LogKilled(log *slog.Logger, resource string, killed []procfs.Stat) {
	if len(killed) > 0 {
		log.Warn(fmt.Sprintf("%s: killed %d process(es), among them %s [%d]", resource, len(killed), Clean(killed[0].Name), killed[0].PID))
	}
}

// AwaitReaped gives ended processes a moment to disappear: to an agent that looks at a
// pid file, a zombie is still running.
func AwaitReaped(ps []procfs.Stat) {
	exists := func(p procfs.Stat) bool { now, err := procfs.ReadStat(p.PID); return err == nil && p.Same(now) }
	for end := time.Now().Add(ReapPause); slices.ContainsFunc(ps, exists) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}
