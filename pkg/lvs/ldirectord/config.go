package ldirectord

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// Config is a whole file.
type Config struct {
	// File is its path.
	File     string
	Virtuals []Virtual
	// AutoReload reads the file again when it has changed.
	AutoReload bool
	// Supervised keeps the daemon in the foreground, its log on standard output.
	Supervised bool
	// Callback is a program for each change of the file; "" is none.
	Callback string
	// LogFile is a path, or the name of a facility of syslog.
	LogFile string
	// MaintenanceDir holds a file for each server that is to be taken for down.
	MaintenanceDir string
	// Execute names configurations that get a daemon of their own.
	Execute []string
}

// Mode is whether real servers are checked.
type Mode uint8

// Modes.
const (
	// Checked servers are used while their checks succeed.
	Checked Mode = iota
	// On takes all servers for good.
	On
	// Off uses none, the fallback included.
	Off
)

// Virtual is one virtual service.
type Virtual struct {
	Line int
	// Service is the service as IPVS has it, without destinations.
	Service ipvs.Service
	// Further are more ports of the service, and Ports is all of them as written. A file has neither.
	Further []uint16
	Ports   string
	Mode    Mode
	Reals   []Real
	// Fallback serves when no real server does; nil is none.
	Fallback *Real
	// FallbackCommand is executed with "start" and "stop" then; "" is none.
	FallbackCommand string
	// Quiescent keeps servers that are down in the table with weight 0.
	Quiescent bool
	// Readd puts such a server back when somebody has removed it.
	Readd bool
	// CleanStop removes the service when the daemon ends.
	CleanStop bool
	// Failures is how many checks in a row have to fail.
	Failures int
	// Interval is the time between the beginnings of two checks.
	Interval time.Duration
	// Retry is the time from a failed check to the next while Failures is not reached; 0 is Interval.
	Retry time.Duration
	Alert Alert
	// MonitorFile logs every check; "" is none.
	MonitorFile string
	// Name and Comment describe the service in mails.
	Name, Comment string
	// Drained servers get no new connections, whatever their checks find.
	Drained map[netip.AddrPort]bool
}

// Spread returns s, which is the service with any destinations, once for each of its ports.
func (v *Virtual) Spread(s ipvs.Service) ipvs.Table {
	table := ipvs.Table{s}
	for _, port := range v.Further {
		s.Addr, s.Destinations = netip.AddrPortFrom(s.Addr.Addr(), port), slices.Clone(s.Destinations)
		for i, d := range s.Destinations {
			s.Destinations[i].Addr = netip.AddrPortFrom(d.Addr.Addr(), port)
		}
		table = append(table, s)
	}
	return table
}

// Real is one real server.
type Real struct {
	Line int
	// Host is its name or address as written.
	Host string
	ipvs.Destination
	// Check is empty where the servers are not checked.
	Check probe.Spec
}

// Alert says who gets mails of changes.
type Alert struct {
	To []string
	// From is "" for this machine's root.
	From string
	// SMTP is the mail server; "" hands mails to this machine's sendmail.
	SMTP string
	// Again is the time between mails while a server stays down; 0: one is enough.
	Again time.Duration
	// When are the states of the daemon in which mails are sent.
	When map[State]bool
}

// State is what a daemon does.
type State string

// States of emailalertstatus.
const (
	Starting  State = "starting"
	Running   State = "running"
	Stopping  State = "stopping"
	Reloading State = "reloading"
)
