// Package ipvs is the model of a load-balancing director, and what carries it into
// the kernel.
//
// A [Table] holds services, a [Service] its destinations, as ip_vs has them. [Open]
// returns the [Backend] of this kernel: its IPVS ([Kernel]), by generic netlink, or
// where it has none, nftables ([NFT]): destination NAT chosen by number or by a hash of
// the source. That is no IPVS, and [Table.Approximations] says in which way: schedulers
// that count connections become rounds by weight, and direct routing and tunnels become
// NAT with the director as the source.
//
// A backend changes only what differs; connections that exist go on. It belongs to the
// network namespace of the thread that calls it.
//
// [ParseCommand] reads what the command ipvsadm takes, and [Table.Print] writes what it
// shows.
package ipvs
