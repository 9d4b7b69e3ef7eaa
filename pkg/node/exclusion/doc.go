// Package exclusion holds the rules that keep a resource from running on two nodes
// (docs/exclusion.md). It is pure, and shared by the node core, the controller, the guard
// and the simulator.
//
//   - [Rules]: what the configuration says about each resource.
//   - [Terms]: what a node has published about how long it may keep its resources.
//   - [Plan]: both together with the node's timers: when each resource stops.
//   - [Watch]: what the guard does about a plan.
//
// A node always follows a plan at least as strict as any terms that others may hold.
package exclusion
