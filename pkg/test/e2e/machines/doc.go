// Package machines tests the program on computers with a kernel of their own: what
// a watchdog does to a director that hangs, what a power cord takes along, what real
// IPVS and real serial ports carry. The directors under fault are machines of package
// vm, the others are nodes of a lab, which cost next to nothing.
//
// "make lab-vm" runs these tests; without it they are skipped.
package machines
