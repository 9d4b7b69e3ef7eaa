// Package director keeps the table of a load-balancing director true to the health of
// its real servers: the daemon and the command ldirectord.
//
//   - A [Machine] is the pure core: results of checks, the configuration and the time
//     go in; the wanted table, lines of the log, mails and commands come out.
//   - [Daemon] is the shell around it: checks, files, signals, the kernel.
//   - [Main] is the command.
//
// The table in the kernel is compared with the wanted one all the time; what others
// changed is repaired and counted. Each director checks for itself: run the daemon on
// all of them, and a director that takes the address over has its table already.
package director
