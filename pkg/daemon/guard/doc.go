// Package guard is the small second process of a node: it outlives the daemon
// and owns the end of the lease.
//
// The daemon writes the end of its right to run into a [State], a page shared
// with the guard, whenever a quorum confirms it anew. While the daemon lives it
// stops its resources itself. If it is dead, or hangs after the end of the lease, the
// guard follows the daemon's plan in its place. At each deadline it removes addresses and
// kills services that are still there, and resets the machine if that is not enough. The
// decisions are those of [exclusion.Watch].
//
// The nouns: [Guard] is the daemon's hold on the process, [State] what the two
// share, [Watchdog] the open device, [Reset] a way to reset the machine, [Main]
// the process itself. It is real-time where permitted, above the daemon, which may
// be what hangs. Its loop stays on one thread and sleeps in the kernel; nothing of the runtime stands between the end of a
// pause and the look at the lease.
//
// What the guard cannot help: both processes killed or stopped at once. Then the
// watchdog fires, and the kernel takes the addresses when their lifetimes end.
package guard
