package haresources

import "strings"

// shipped are the resource scripts of Heartbeat 3. Each calls the agent of its name
// of the OCF provider heartbeat, with its arguments as these parameters.
var shipped = map[string][]string{
	"AudibleAlarm": {"nodelist"},
	"Delay":        {"startdelay", "stopdelay", "mondelay"},
	"Filesystem":   {"device", "directory", "fstype", "options"},
	"ICP":          {"driveid", "device"},
	"IPaddr":       {"ip"},
	"IPaddr2":      {"ip"},
	"IPsrcaddr":    {"ipaddress", "cidr_netmask"},
	"IPv6addr":     {"ipv6addr"},
	"LVM":          {"volgrpname", "exclusive"},
	"LinuxSCSI":    {"scsi"},
	"MailTo":       {"email", "subject"},
	"Raid1":        {"raidconf", "raiddev"},
	"SendArp":      {"ip"},
	"ServeRAID":    {"serveraid", "mergegroup"},
	"WAS":          {"config"},
	"WinPopup":     {"hostfile"},
	"Xinetd":       {"service"},
	"apache":       {"configfile"},
	"db2":          {"instance"},
	"ids":          {"informixdir", "informixserver", "onconfig"},
	"portblock":    {"protocol", "portno", "action"},
}

// Shipped reports whether the script is one that Heartbeat ships as a front end to
// the agent ocf:heartbeat of the same name.
func (r Resource) Shipped() bool { return shipped[r.Script] != nil }

// Param is a parameter of an OCF agent.
type Param struct{ Name, Value string }

// OCFParams returns the parameters that the arguments of a shipped script stand
// for, and the arguments that it has no use for.
func (r Resource) OCFParams() (params []Param, extra []string) {
	names, args := shipped[r.Script], r.Args
	if len(args) == 0 {
		if r.Script == "WinPopup" {
			params = []Param{{"hostfile", "hosts"}}
		}
		return params, nil
	}
	switch r.Script {
	case "IPaddr", "IPaddr2", "IPv6addr":
		return addressParams(names[0], args[0]), args[1:]
	case "SendArp":
		ip, rest, _ := strings.Cut(args[0], "/")
		if parts := strings.Split(rest, "/"); len(parts) > 1 {
			rest = parts[1] // written like the argument of IPaddr
		}
		return []Param{{"ip", ip}, {"nic", rest}}, args[1:]
	case "AudibleAlarm":
		args = []string{strings.Join(args, " ")}
	case "WAS":
		if strings.Trim(args[0], "0123456789") == "" {
			names = []string{"port"}
		}
	}
	n := min(len(names), len(args))
	for i, a := range args[:n] {
		params = append(params, Param{names[i], a})
	}
	return params, args[n:]
}

// addressParams splits ADDRESS[/BITS[/IFACE][/BROADCAST]].
func addressParams(name, arg string) (params []Param) {
	for i, part := range strings.Split(arg, "/") {
		switch {
		case i == 0:
		case i == 1:
			name = "cidr_netmask"
		case looksLikeIP(part):
			name = "broadcast"
		default:
			name = "nic"
		}
		params = append(params, Param{name, part})
	}
	return params
}
