// Package lrm is the local resource manager: it executes the operations of
// resource agents on this node, one at a time per resource, repeats recurring
// ones, and keeps the history of their results.
//
// An [Op] goes into the queue of its resource ([LRM.Execute]); its [Result] comes
// out of [LRM.Results]. Resources run beside each other, up to Config.MaxParallel.
// A recurring operation repeats from beginning to beginning, waits its turn behind
// what is queued, and reports its first result and each that differs from the one
// before. An operation that changes the state (start, stop, promote, …) ends the
// recurring ones of its resource; those without a first result are reported as
// [Cancelled], so that every operation is answered.
//
// Agents are scripts of the classes ocf, lsb and heartbeat, executed as processes,
// units of systemd (class systemd, over D-Bus; class service takes an init script
// where there is one), and the built-in ones of package agents, executed in this process. A script gets
// its own process group, a clean environment and, where cgroup v2 is mounted, a cgroup below that of
// its resource. At its timeout all that belongs to it is killed. What it leaves running
// lives on until the resource stops, also across daemons. Scripts, file systems and units each
// have a driver below internal; exec.go, force.go and observe.go call them.
//
// Besides the history there is the set of resources believed active: what a start
// was begun for or a probe found, until its release is proved (package lrmcore). [LRM.StopBy] empties it when
// the right to run resources ends. It depends on no history and, by a journal in
// Config.RunDir, on no incarnation of the daemon: one daemon at a time may use a RunDir.
//
// One goroutine (LRM.run) owns queue, history and set; each execution has one of
// its own for as long as it takes. All decisions are those of [lrmcore.Core].
package lrm
