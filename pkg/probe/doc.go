// Package probe asks servers whether they work.
//
//   - A [Spec] says whom to ask and how; it is comparable, so that equal checks are
//     made once.
//   - [New] turns it into a [Func], which makes the check; its error is a sentence
//     that says what the server did.
//   - A [Pool] repeats thousands of checks: one goroutine owns their times, and only
//     checks under way have goroutines of their own.
//
// A check never judges what its protocol does not say: a kind that cannot be
// negotiated in full says in its comment how far it goes.
package probe
