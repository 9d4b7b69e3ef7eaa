// Package vm adds real machines to a lab: computers with a kernel of their own,
// emulated by QEMU, for what namespaces cannot show: IPVS, a watchdog that resets,
// a power cord that takes the page cache along, serial ports.
//
// The nouns: [Spec] describes a machine, [Machine] is one, [Process] a program that
// runs in it, [Event] what QEMU says, such as a
// reset. Links of a machine are ports of the segments of a lab, whose nodes are its
// neighbours; its serial ports are the ends of a lab's cables.
//
// The kernel is Debian's for virtual machines, fetched once and never installed; the
// first file system is made of busybox, the modules and files asked for and a small
// program of ours (package guest), which carries out what Exec and Start ask for.
//
// Caveats. Machines are emulated unless QUORATE_VM_ACCEL says otherwise: a boot costs
// some seconds of processor time, and everything in them is about ten times slower
// than here. [Machine.Freeze] stops a machine while its clocks go on, [Machine.Pause]
// stops the clocks too.
package vm
