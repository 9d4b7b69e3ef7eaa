// Package nodecore is one cluster node without I/O. It joins the controller, the edits,
// the attributes and the stop sequence, and holds the only switch over the controller's
// effects and the only lease policy. The daemon and the simulator both drive it, each
// through its own [Host].
//
// One goroutine calls the methods of a [Node], and [Node.Settle] after each.
package nodecore
