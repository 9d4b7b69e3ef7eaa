// Package mon runs monitor programs at their times and calls alert programs when a
// service fails or returns: the daemon mon, for its configuration, its programs and its
// clients as they are.
//
//   - A [Machine] is the pure core: results of monitors, traps, commands of clients and
//     the time go in; programs to be executed come out.
//   - [Daemon] is the shell around it: processes, sockets, the file of its state.
//   - [NewCommand], [NewClient] and [NewShow] are the commands mon, moncmd and monshow.
//
// What is known of services outlives the daemon, so that a server that returns after a
// restart gets its upalert. It does not outlive the machine: what alerts have changed in
// the kernel is gone then, and a failure is told anew.
package mon
