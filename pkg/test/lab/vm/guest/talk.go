package guest

import (
	"os"
)

// ConfigFile is where the machine finds its [Config].
const ConfigFile = "/lab/machine.json"

// PortName is the virtual serial port between lab and machine.
const PortName = "quorate.lab"

// Config says what a machine sets up before it is ready.
type Config struct {
	// Name is the host name.
	Name string
	// Modules are files of kernel modules in the order in which they are loaded.
	Modules []string
	// Links are the interfaces.
	Links []Link
	// Disk are the directories that lie on the first block device, an ext4 file system;
	// empty: there is none.
	Disk []string `json:",omitempty"`
	// Sysctls are settings below /proc/sys, by their path there.
	Sysctls map[string]string `json:",omitempty"`
}

// Link is an interface, known by its MAC address.
type Link struct {
	MAC, Name string
	// Addr is the address with its prefix length, or empty.
	Addr string `json:",omitempty"`
}

// Request goes from the lab to the machine.
type Request struct {
	// Boot is the boot that the request is for.
	Boot string
	// Op is start, signal, input or write.
	Op string
	// ID is the lab's number of the process.
	ID int `json:",omitempty"`
	// Argv, Env and Dir are what start needs.
	Argv []string `json:",omitempty"`
	Env  []string `json:",omitempty"`
	Dir  string   `json:",omitempty"`
	// Sig is the signal; a negative one goes to the whole session.
	Sig int `json:",omitempty"`
	// Path, Mode and Data are the file that write makes.
	Path string      `json:",omitempty"`
	Mode os.FileMode `json:",omitempty"`
	Data []byte      `json:",omitempty"`
}

// Kinds of events.
const (
	Ready   = "ready"   // the machine has booted
	Started = "started" // a process runs
	Failed  = "failed"  // a request cannot be carried out: Reason
	Output  = "output"  // Data from a process, of Stream 1 or 2
	Exited  = "exited"  // a process has ended with Code
	Written = "written" // a file is there
)

// Event comes back from the machine.
type Event struct {
	Boot   string
	Kind   string
	ID     int    `json:",omitempty"`
	PID    int    `json:",omitempty"`
	Code   int    `json:",omitempty"` // 128 and the signal's number when killed
	Stream int    `json:",omitempty"`
	Data   []byte `json:",omitempty"`
	Reason string `json:",omitempty"`
}
