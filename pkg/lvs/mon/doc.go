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
//
// It also reads mon.cf.
//
// A [Watch] is a group of hosts with its services; a [Service] says how often which
// monitor program looks at them, and its [Rules], one for each period of time, which
// alert programs are called. [Parse] turns text into a [Config] and remarks: all
// errors are found in one pass, each with its line and a remedy.
//
// The reader forgives what mon does not: a missing blank line before a definition, one
// inside of a watch, remarks behind hosts, and an alert and an upalert that have run
// into one line. It says so in a warning that names the line.
package mon
