package hacf

import "sort"

// Support tells what this program makes of a directive.
type Support uint8

const (
	// Supported directives do what they say.
	Supported Support = iota
	// NotYet directives are understood and checked, and have no effect yet.
	NotYet
	// NoEffect directives tune a mechanism that this program does not have.
	NoEffect
)

// Directive describes one word of ha.cf.
type Directive struct {
	// Name is the first word of the line; Syntax is what follows it.
	Name, Syntax string
	// Default is what holds without the line, "" for nothing.
	Default string
	// Summary is the meaning in Markdown, which docs/ha.cf.md gives below the heading Section.
	Section, Summary string
	Support          Support
	// Note completes the warning of a directive without effect.
	Note string

	// whole directives get the rest of the line, others one value at a time.
	whole bool
	// many directives may be repeated; others warn when they are.
	many bool
	set  func(p *parser, value string)
}

// Directives returns every known directive, sorted by name.
func Directives() []Directive {
	out := append([]Directive(nil), directives...)
	sort.Slice(out, func(i, j int) bool { return out[i].Name < out[j].Name })
	return out
}

var byName = make(map[string]*Directive)

// The table is filled at init, because its functions use byName.
var directives []Directive

func init() {
	directives = []Directive{
		{Name: "node", Syntax: "NAME...", Section: "Members", Summary: "Cluster nodes, as `uname -n` prints them. Case is ignored.", many: true, set: (*parser).node},
		{Name: "arbiter", Syntax: "NAME...", Section: "Members", Summary: "Voters that run no resources. Start each with `quorate arbiter`.", many: true, set: (*parser).arbiter},
		{Name: "weight", Syntax: "NAME VOTES", Default: "100", Section: "Members", Summary: "Votes of a node or arbiter when the cluster first forms, 0 to 10000.", whole: true, many: true, set: (*parser).weight},
		{Name: "cluster", Syntax: "NAME", Default: DefaultCluster, Section: "Members", Summary: "Name of the cluster.", set: func(p *parser, v string) { p.cfg.Cluster = v }},
		{Name: "keepalive", Syntax: "TIME", Default: "1", Section: "Timers", Summary: "Interval between heartbeats.", set: positiveTime(func(c *Config) *dur { return &c.Keepalive })},
		{Name: "deadtime", Syntax: "TIME", Default: "30", Section: "Timers", Summary: "Silence after which a node is lost. More than twice `keepalive`, and at least 25 ms; see [short timers](operations.md#change-timers).", set: anyTime(func(c *Config) *dur { return &c.Deadtime })},
		{Name: "address_deadtime", Syntax: "TIME", Default: "deadtime", Section: "Timers", Summary: "Silence after which [addresses that no service needs](exclusion.md#quick-addresses) move. It counts if it is at most half of `deadtime`, and shortens the interval between heartbeats to a fifth of itself.", set: positiveTime(func(c *Config) *dur { return &c.AddressDeadtime })},
		{Name: "warntime", Syntax: "TIME", Default: "deadtime/2", Section: "Timers", Summary: "Silence after which a node is reported as late.", set: positiveTime(func(c *Config) *dur { return &c.Warntime })},
		{Name: "initdead", Syntax: "TIME", Default: "from deadtime", Section: "Timers", Summary: "`deadtime` at startup. The default is 12 s for a `deadtime` under 6 s, twice `deadtime` up to 10 s, and `deadtime` above.", set: anyTime(func(c *Config) *dur { return &c.Initdead })},
		{Name: "deadping", Syntax: "TIME", Default: "deadtime", Section: "Timers", Summary: "Silence after which a ping node is dead.", set: anyTime(func(c *Config) *dur { return &c.Deadping })},

		{Name: "bcast", Syntax: "INTERFACE...", Section: "Links", Summary: "UDP broadcast.", many: true, set: (*parser).bcast},
		{Name: "udp", Syntax: "INTERFACE...", Section: "Links", Summary: "The old name of `bcast`.", many: true, set: (*parser).udp},
		{Name: "ucast", Syntax: "INTERFACE PEER", Section: "Links", Summary: "UDP unicast to one address or host name. A node skips its own address.", whole: true, many: true, set: (*parser).ucast},
		{Name: "udpport", Syntax: "PORT", Default: "694", Section: "Links", Summary: "Port of the `ucast` and `bcast` lines that follow.", many: true, set: (*parser).udpport},
		{Name: "mcast", Syntax: "INTERFACE GROUP PORT TTL LOOP", Section: "Links", Summary: "UDP multicast, for example `mcast eth1 239.192.0.1 694 1 0`.", whole: true, many: true, set: (*parser).mcast},
		{Name: "ucast6", Syntax: "INTERFACE PEER", Section: "Links", Summary: "`ucast` over IPv6.", whole: true, many: true, set: (*parser).ucast},
		{Name: "mcast6", Syntax: "INTERFACE GROUP PORT HOPS LOOP", Section: "Links", Summary: "`mcast` over IPv6.", whole: true, many: true, set: (*parser).mcast},
		{Name: "serial", Syntax: "DEVICE...", Section: "Links", Summary: "Serial link.", many: true, set: (*parser).serial},
		{Name: "baud", Syntax: "RATE", Default: "19200", Section: "Links", Summary: "Speed of the `serial` lines that follow, 9600 to 460800.", set: (*parser).baud},
		{Name: "hopfudge", Syntax: "N", Default: "1", Section: "Links", Summary: "Hops that a frame may take in a serial ring, beyond the number of nodes.", set: intIn(0, 255, func(c *Config) *int { return &c.HopFudge })},
		{Name: "tipc", Syntax: "...", Summary: "TIPC link (experimental in Heartbeat)", whole: true, many: true, Support: NotYet, Note: "the link is not opened", set: ignore},
		{Name: "openais", Syntax: "...", Summary: "openais link (experimental in Heartbeat)", whole: true, many: true, Support: NotYet, Note: "the link is not opened", set: ignore},
		{Name: "ping", Syntax: "HOST...", Section: "Links", Summary: "Outside hosts that show whether a node is connected, for `ipfail`, `pingd` and the quorum of a pair.", many: true, set: (*parser).ping},
		{Name: "ping_group", Syntax: "NAME HOST...", Section: "Links", Summary: "One ping node that is up while any of the hosts answers.", whole: true, many: true, set: (*parser).pingGroup},
		{Name: "ping6", Syntax: "HOST...", Section: "Links", Summary: "`ping` over IPv6.", many: true, set: (*parser).ping},
		{Name: "hbaping", Syntax: "CARD", Summary: "ping of a Fibre Channel adapter", many: true, Support: NotYet, Note: "the adapter is not pinged", set: ignore},

		{Name: "auto_failback", Syntax: "on|off|legacy", Default: "legacy", Section: "With haresources only", Summary: "Whether resources return to their preferred node. `legacy` is `on` without `hb_standby`.", set: (*parser).autoFailback},
		{Name: "takeover", Syntax: "auto|manual", Default: "auto", Section: "With haresources only", Summary: "With `manual`, the resources of a lost or stopped node wait for `hb_takeover`.", set: func(p *parser, v string) {
			if v != "auto" && v != "manual" {
				p.invalid(v, "Invalid takeover [%s]: it is neither auto nor manual", v)
			}
			p.cfg.ManualTakeover = v == "manual"
		}},
		{Name: "nice_failback", Syntax: "on|off", Section: "With haresources only", Summary: "Obsolete. `on` means `auto_failback off`.", set: (*parser).niceFailback},
		{Name: "crm", Syntax: "yes|no|respawn|manual", Default: "no", Section: "Members", Summary: "`no` takes resources from [haresources](v1.md), the other values from the CIB. To change it, [stop all nodes](v1.md#from-haresources-to-a-cib).", set: (*parser).crm},
		{Name: "pacemaker", Syntax: "yes|no|respawn|manual", Section: "Members", Summary: "Heartbeat 3's name for `crm`.", set: (*parser).crm},
		{Name: "crm_daemon_dir", Syntax: "DIRECTORY", Summary: "where Pacemaker's daemons are", Support: NoEffect, Note: "the resource manager is part of the daemon", set: ignore},
		{Name: "crmd_spawns_pengine", Syntax: "on|off", Summary: "who starts the policy engine", Support: NoEffect, Note: "the policy engine is part of the daemon", set: boolean(nil)},
		{Name: "autojoin", Syntax: "none|other|any", Default: "none", Section: "Members", Summary: "Whether nodes with the key may join without a `node` line. With `other`, this node must be listed. Needs `crm yes`.", set: (*parser).autojoin},
		{Name: "uuidfrom", Syntax: "file|nodename", Default: "file", Summary: "where the node's UUID comes from", Support: NoEffect, Note: "nodes are known by their names", set: oneOf(func(c *Config) *string { return &c.UUIDFrom }, "file", "nodename")},
		{Name: "hbgenmethod", Syntax: "file|time", Default: "file", Summary: "where the generation number comes from", Support: NoEffect, Note: "each start draws its own number", set: oneOf(func(c *Config) *string { return &c.HBGenMethod }, "file", "time")},

		{Name: "compression", Syntax: "zlib|bz2", Summary: "compression of large messages", Support: NoEffect, Note: "Quorate has its own wire protocol", set: oneOf(nil, "zlib", "bz2")},
		{Name: "compression_threshold", Syntax: "KB", Default: "2", Summary: "size from which messages are compressed", Support: NoEffect, Note: "Quorate has its own wire protocol", set: ignore},
		{Name: "traditional_compression", Syntax: "on|off", Default: "off", Summary: "compress whole packets", Support: NoEffect, Note: "Quorate has its own wire protocol", set: boolean(nil)},
		{Name: "msgfmt", Syntax: "classic|netstring", Default: "classic", Summary: "wire format", Support: NoEffect, Note: "Quorate has its own wire protocol", set: oneOf(nil, "classic", "netstring")},
		{Name: "max_rexmit_delay", Syntax: "MS", Default: "250", Summary: "upper bound of the delay of a retransmit request", Support: NoEffect, Note: "the links pace retransmissions themselves", set: ignore},

		{Name: "netwatch", Syntax: "on|off", Default: "on", Section: "Safety", Summary: "Whether floating addresses are [restored when deleted, and moved on loss of carrier](agents.md#deleted-addresses-and-loss-of-carrier).", set: boolean(func(c *Config) *bool { return &c.Netwatch })},
		{Name: "realtime", Syntax: "on|off", Default: "on", Section: "Safety", Summary: "Locked memory and real-time scheduling for the daemon and its guard, never for agents.", set: boolean(func(c *Config) *bool { return &c.Realtime })},
		{Name: "rtprio", Syntax: "N", Default: "1", Section: "Safety", Summary: "Real-time priority of the daemon, 1 to 99. The guard runs one above.", set: (*parser).rtprio},
		{Name: "memreserve", Syntax: "KB", Default: "6500", Summary: "memory allocated in advance", Support: NoEffect, Note: "the runtime manages memory", set: intIn(1, 1<<31-1, nil)},
		{Name: "coredumps", Syntax: "on|off", Default: "on", Summary: "whether core files are written", Support: NotYet, Note: "the machine's own limit holds", set: boolean(func(c *Config) *bool { return &c.CoreDumps })},
		{Name: "coreroot", Syntax: "DIRECTORY", Default: "/var/lib/heartbeat/cores", Summary: "where core files go", Support: NotYet, Note: "the machine's own setting holds", set: absolutePath(func(c *Config) *string { return &c.CoreRoot })},

		{Name: "debug", Syntax: "LEVEL", Default: "0", Section: "Logging and monitoring", Summary: "Above 0, debug messages are logged.", set: (*parser).debug},
		{Name: "debugfile", Syntax: "FILE", Section: "Logging and monitoring", Summary: "Log file for debug messages.", set: absolutePath(func(c *Config) *string { return &c.Log.DebugFile })},
		{Name: "logfile", Syntax: "FILE", Section: "Logging and monitoring", Summary: "Log file, as an absolute path.", set: absolutePath(func(c *Config) *string { return &c.Log.File })},
		{Name: "logfacility", Syntax: "FACILITY|none", Section: "Logging and monitoring", Summary: "Syslog facility.", set: (*parser).logfacility},
		{Name: "use_logd", Syntax: "on|off", Section: "Logging and monitoring", Summary: "Log through `ha_logd` and ignore the three above. On if none of them is set.", set: func(p *parser, v string) {
			if b, ok := p.bool(v); ok {
				p.cfg.Log.UseLogd = &b
			}
		}},
		{Name: "conn_logd_time", Syntax: "TIME", Default: "60", Section: "Logging and monitoring", Summary: "Interval between attempts to reconnect to `ha_logd`.", set: positiveTime(func(c *Config) *dur { return &c.Log.ReconnectInterval })},
		{Name: "syslogmsgfmt", Syntax: "on|off", Default: "off", Section: "Logging and monitoring", Summary: "Write log files in syslog's format.", set: boolean(func(c *Config) *bool { return &c.Log.SyslogFormat })},
		{Name: "log_badpack", Syntax: "on|off", Default: "on", Summary: "warn about malformed packets", Support: NotYet, Note: "malformed packets are always counted", set: boolean(func(c *Config) *bool { return &c.Log.BadPackets })},

		{Name: "watchdog", Syntax: "DEVICE", Section: "Safety", Summary: "Watchdog that resets a node which cannot stop its resources in time.", set: (*parser).watchdog},
		{Name: "sysrq_reset", Syntax: "on|off", Default: "on", Section: "Safety", Summary: "Whether a node with neither watchdog nor fencing resets itself by sysrq instead. With `off`, a hung service can run twice.", set: (*parser).sysrqReset},
		{Name: "release_timeout", Syntax: "TIME", Section: "Safety", Summary: "[How long services may take to stop](exclusion.md#give-a-service-time-to-stop) without quorum, unless the CIB says otherwise. Their takeover waits that long.", set: positiveTime(func(c *Config) *dur { return &c.ReleaseTimeout })},
		{Name: "metrics", Syntax: "ADDRESS:PORT", Section: "Logging and monitoring", Summary: "Serve Prometheus metrics. `:PORT` listens on all addresses.", set: (*parser).metrics},
		{Name: "use_apphbd", Syntax: "on|off", Default: "off", Summary: "register with apphbd", Support: NotYet, Note: "the guard watches the daemon", set: boolean(nil)},
		{Name: "apiauth", Syntax: "CLIENT [uid=LIST] [gid=LIST]", Section: "Other programs", Summary: "With CLIENT `cib`, `crmd`, `anon` or `default`: [who may run commands](access.md), besides root and the group `haclient`.", whole: true, many: true, set: (*parser).apiauth},
		{Name: "respawn", Syntax: "USER /PATH ARGS", Section: "Other programs", Summary: "Run a program and restart it when it exits. It must end on TERM, or it runs twice after a restart. `ipfail` and `pingd` are built in.", whole: true, many: true, set: func(p *parser, v string) { p.child(v, false) }},
		{Name: "failfast", Syntax: "USER /PATH ARGS", Section: "Other programs", Summary: "The same as `respawn`. Unlike Heartbeat, Quorate does not reboot the node.", whole: true, many: true, set: func(p *parser, v string) { p.child(v, true) }},
		{Name: "stonith", Syntax: "TYPE FILE", Section: "With haresources only", Summary: "A cluster-glue fence device that every node can use, with its parameters in a file.", whole: true, many: true, set: (*parser).stonith},
		{Name: "stonith_host", Syntax: "HOST TYPE PARAMETERS", Section: "With haresources only", Summary: "Such a device that HOST can use; `*` is every node. `stonith -t TYPE -n` lists the parameters.", whole: true, many: true, set: (*parser).stonithHost},
		{Name: "env", Syntax: "NAME=VALUE", Section: "Other programs", Summary: "Sets `HA_NAME` for agents and `respawn` programs; [some names](#environment) are special.", many: true, set: (*parser).env},
		{Name: "quorum_server", Syntax: "HOST", Summary: "host of the quorum server", Support: NotYet, Note: "an arbiter replaces that server", set: ignore},
		{Name: "normalpoll", Syntax: "on|off", Default: "on", Summary: "how the main loop waits", Support: NoEffect, Note: "there is no such loop", set: boolean(nil)},
		{Name: "record_config_changes", Syntax: "on|off", Default: "on", Summary: "log changes of the CIB", Support: NotYet, Note: "every change is kept", set: boolean(nil)},
		{Name: "record_pengine_inputs", Syntax: "on|off", Default: "on", Section: "Logging and monitoring", Summary: "Keep the [scheduler's inputs](configuration.md#explain-a-decision).", set: boolean(func(c *Config) *bool { return &c.RecordInputs })},
		{Name: "enable_config_writes", Syntax: "on|off", Default: "on", Summary: "write the CIB to disk", Support: NoEffect, Note: "an acknowledged change is always on disk", set: boolean(nil)},
	}
	for i := range directives {
		byName[directives[i].Name] = &directives[i]
	}
}
