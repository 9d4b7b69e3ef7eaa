// Package guest is the small program that serves a lab inside a virtual machine:
// it mounts what the kernel offers, loads modules, gives the interfaces their
// names and addresses, and then runs what the lab asks for.
//
// The nouns: [Config] is the file in the machine's first file system that says what
// to set up, [Request] and [Event] are the two kinds of messages on the virtual
// serial port, one JSON document a line, and [Main] is the program. It is a child
// of busybox's init, which buries the dead and shuts down in order.
//
// A machine that is reset keeps its port: each boot has a number of its own, and
// requests for another boot are dropped.
package guest
