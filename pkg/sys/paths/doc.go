// Package paths tells where the files of this installation lie.
//
// They are in /etc/ha.d and /var/lib/heartbeat, unless the program was installed below a
// prefix of its own, as PREFIX/bin/quorate, and there is a PREFIX/etc/ha.d/ha.cf: then all is
// below that prefix, as of a Heartbeat that was built from source.
package paths
