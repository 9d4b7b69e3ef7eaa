package mon

import "time"

// Config is a whole file.
type Config struct {
	File string
	// AlertDirs and MonitorDirs are searched for programs, in this order.
	AlertDirs, MonitorDirs      []string
	StateDir, LogDir, ConfigDir string
	MaxProcs, HistLength        int
	RandStart                   time.Duration
	AuthTypes                   []string
	AuthFile                    string
	HistoricFile                string
	HistoricTime                time.Duration
	// DowntimeLog is dtlogfile where dtlogging is on, else "".
	DowntimeLog string
	// ServerPort serves clients by TCP on ServerBind, TrapPort takes traps by UDP.
	ServerPort, TrapPort int
	ServerBind, TrapBind string
	PidFile              string
	ClientTimeout        time.Duration
	Facility             string
	StartupOnReset       bool
	Groups               map[string][]string
	Watches              []*Watch
}

// Watch is a group of hosts and what is watched of them.
type Watch struct {
	Group    string
	Line     int
	Services []*Service
}

// Behavior is what a dependency that fails suppresses.
type Behavior string

// Behaviors.
const (
	SuppressAlerts   Behavior = "a"
	SuppressMonitors Behavior = "m"
	SuppressHosts    Behavior = "hm"
)

// Service is one service of a watch.
type Service struct {
	Line              int
	Name, Description string
	// Interval is the time between two runs of the monitor, FailureInterval the one
	// while it fails (0: the same), Skew how much it varies by chance. Without an
	// Interval the monitor never runs by itself.
	Interval, FailureInterval, Skew time.Duration
	// Monitor is the program with its arguments; none for a service of traps.
	Monitor []string
	// NoHosts leaves the hosts off the arguments (";;").
	NoHosts bool
	// AllowEmpty runs the monitor even when all hosts are disabled.
	AllowEmpty bool
	// Env are variables for monitors and alerts, NAME=VALUE.
	Env []string
	// ExcludeHosts are hosts of the group that are not checked.
	ExcludeHosts []string
	// ExcludePeriod is when the monitor does not run; nil is never.
	ExcludePeriod Period
	// TrapTimeout is how long a trap may fail to come, TrapDuration how long one counts.
	TrapTimeout, TrapDuration time.Duration
	// Depend are conditions by what they suppress while they are false, and DepMemory
	// how long they do so beyond that.
	Depend    map[Behavior]*Depend
	DepMemory time.Duration
	// Redistribute is called for each result.
	Redistribute *Alert
	// UnackSummary ends an acknowledgement when the summary changes.
	UnackSummary bool
	Rules        []*Rules
}

// Rules are the alerts of a period of time.
type Rules struct {
	Line int
	// Label names the period; without one it is its text.
	Label, Text string
	When        Period
	Alerts      []Alert
	UpAlerts    []Alert
	Startup     []Alert
	// Every is the time between two alerts of a failure that stays the same; Strict does
	// not care for changes, Detail looks at the whole output and not its first line.
	Every          time.Duration
	Strict, Detail bool
	// After is how many failures come before an alert: in a row, or within AfterWithin.
	After       int
	AfterWithin time.Duration
	// AfterTime is how long the failure has to last before an alert.
	AfterTime time.Duration
	// UpAfter is how long a failure has to have lasted for an upalert.
	UpAfter time.Duration
	// Most is how many alerts a failure gets; 0: no limit.
	Most int
	// Always calls upalerts without an alert before.
	Always bool
}

// Alert is a call of an alert program.
type Alert struct {
	Program string
	Args    []string
	// Codes are the first and last exit code of the monitor that it is for; zero: all.
	Codes [2]int
}
