// Package daemon runs one node on a real machine; "quorate run" is this package.
//
// The node's decisions are made by pkg/node/nodecore, which does no I/O. The
// daemon supplies the rest: it reads ha.cf and authkeys, starts the membership
// layer (ccm), the executor (lrm) and the guard, and serves commands on a Unix
// socket. Alerts, metrics, secrets and the history of the configuration also live here.
//
// One goroutine owns the node core. It passes on views, messages, results of
// operations and requests, and carries out what the core asks of its host. Other
// goroutines read snapshots.
//
// pkg/test/sim drives the same core with another host, so a decision that is made in
// this package is never simulated.
package daemon
