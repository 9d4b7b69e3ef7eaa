// Package member is what a node decides between its cores: the logic that joins
// agreement, configuration, controller and local resource manager, without
// clock, socket, disk or goroutine. The node core, which the daemon and the
// simulator share, is built on it.
//
// The nouns:
//
//   - [Replica]: the replicated configuration.
//   - [Edits]: where a change of the configuration goes, and how it ends.
//   - [Gate]: which view commanded an operation that is about to be executed.
//
// None of it is safe for concurrent use but Replica's readers.
package member
