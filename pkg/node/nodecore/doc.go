// Package nodecore is one cluster node without I/O. It joins the controller, the edits,
// the attributes and the stop sequence, and holds the only switch over the controller's
// effects and the only lease policy. The daemon and the simulator both drive it, each
// through its own [Host].
//
//   - [Replica]: the replicated configuration.
//   - [Edits]: where a change of the configuration goes, and how it ends.
//   - [Gate]: which view commanded an operation that is about to be executed.
//
// One goroutine calls the methods of a [Node], and [Node.Settle] after each. Only the
// readers of Replica are safe for concurrent use.
package nodecore
