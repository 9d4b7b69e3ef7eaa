// Package lrmcore decides what the executor of a node runs when, and what is active there. It has no
// clock, process or goroutine, so the daemon and the simulator run the same code.
//
// [Core.Submit] puts an [Op] into the queue of its resource (schedule.go). [Core.Tick] returns what is
// to be executed now, and [Core.Finished] takes its [Result]. A resource is active (active.go) from the
// beginning of its start, or from the probe that finds it, until its release is proved (proof.go).
// [Core.StopBy] releases everything by a deadline (sequence.go). Each change of the active set goes to
// the caller as a [Change], for the journal.
package lrmcore
