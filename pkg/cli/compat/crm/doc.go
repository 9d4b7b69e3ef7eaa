// Package crm has Pacemaker's smaller commands: those for attributes, nodes, tickets,
// shadow copies, fencing, secrets and times, and crm_verify, crm_diff and crm_error.
// The commands about nodes include Heartbeat's, and quorate links, reload and restart.
package crm
