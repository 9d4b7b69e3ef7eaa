// Package sim runs whole clusters in virtual time, in one goroutine. A run with
// the same input gives the same output, byte for byte.
//
// A simulated node runs the code of a real one: the protocol of ccm/agree, the
// node core of pkg/node/nodecore with its controller and scheduler, the queues
// and stop sequence of lrm, and the guard's rules in pkg/node/exclusion. This
// package takes the place of pkg/daemon as the host of the node core, and models
// the network, disks, clocks, agents, fence devices and processes.
//
// The main types:
//
//   - A [Scenario] describes a cluster and, as a list of [Step], what happens to
//     it. It is read from a file ([Parse]) or made from a seed ([Generate]).
//   - [Run] plays it and returns a [Result], with the [Violation] of an invariant
//     if there is one.
//   - [Shrink] removes steps from a failing scenario for as long as it still fails.
//   - [Campaign] plays many seeds.
//
// docs/dev/simulator.md lists what the model leaves out.
package sim
