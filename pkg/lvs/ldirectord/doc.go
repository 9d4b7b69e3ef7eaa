// Package ldirectord reads ldirectord.cf, the configuration file of the daemon that
// checks the real servers of a load-balancing director.
//
// A [Virtual] is a service that clients see, a [Real] one of its servers with the
// check that tells whether it works. [Parse] turns text into a [Config] and remarks:
// all errors are found in one pass, each with its line and a remedy. [Load] finds and
// reads the file, and looks host names up on this machine.
//
// Every key of ldirectord(8) is known, in the sections where it may stand. Caveats: a
// key that stands twice counts as it is written last; "checkinterval" of a virtual
// service needs "fork = yes", as it always did.
package ldirectord
