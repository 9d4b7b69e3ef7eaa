package ipvs

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// UsageError is a command that ipvsadm refuses, in its words, with the exit code it
// ends with then.
type UsageError struct {
	Text string
	Code int
}

func (e *UsageError) Error() string { return e.Text }

// Unwrap makes each of them [ErrInvalid].
func (e *UsageError) Unwrap() error { return ErrInvalid }

func illegal(format string, args ...any) error { return &UsageError{fmt.Sprintf(format, args...), 2} }

// noCommand is the answer to what is no command where one has to be.
func noCommand(as string) error {
	return &UsageError{as + " is no command\nTry `ipvsadm -h' or 'ipvsadm --help' for more information.", 255}
}

// Command is one command line of ipvsadm.
type Command struct {
	// Name is the long option of the command: add-service, list, set, …; clear is
	// "flush", as messages call it.
	Name string
	// Given holds the names of the options.
	Given map[string]bool
	// Change is what the six commands that change a table do. Its service is that of
	// list and zero, too, where the option service-address is given.
	Change   Change
	Timeouts Timeouts
	Daemon   SyncDaemon
}

// IsChange tells the six commands that change a table.
func (c *Command) IsChange() bool {
	_, ok := verbs[c.Name]
	return ok
}

// Resolver turns names into numbers.
type Resolver interface {
	Host(name string) (netip.Addr, error)
	Port(p Protocol, name string) (uint16, error)
}

// option is one that ipvsadm knows. Options with one name in messages exclude each
// other.
type option struct {
	short byte
	long  string
	// name is how messages call it, "" for a command.
	name  string
	value valueKind
}

type valueKind int

const (
	none valueKind = iota
	optional
	required
)

var options = []option{
	{'A', "add-service", "", none}, {'E', "edit-service", "", none}, {'D', "delete-service", "", none},
	{'a', "add-server", "", none}, {'e', "edit-server", "", none}, {'d', "delete-server", "", none},
	{'C', "clear", "", none}, {'L', "list", "", none}, {'l', "list", "", none}, {'Z', "zero", "", none}, {'S', "save", "", none},
	{'R', "restore", "", none}, {0, "set", "", optional}, {0, "start-daemon", "", required}, {0, "stop-daemon", "", required},
	{'h', "help", "", none}, {'v', "version", "", none},
	{'t', "tcp-service", "service-address", required}, {'u', "udp-service", "service-address", required},
	{0, "sctp-service", "service-address", required}, {'f', "fwmark-service", "service-address", required},
	{'6', "ipv6", "ipv6", none}, {'s', "scheduler", "scheduler", required}, {'p', "persistent", "persistent", optional},
	{'M', "netmask", "netmask", required}, {0, "pe", "pe", required}, {'o', "ops", "ops", none}, {'b', "sched-flags", "sched-flags", required},
	{'r', "real-server", "real-server", required}, {'g', "gatewaying", "forwarding-method", none}, {'m', "masquerading", "forwarding-method", none},
	{'i', "ipip", "forwarding-method", none}, {'w', "weight", "weight", required}, {'x', "u-threshold", "u-threshold", required},
	{'y', "l-threshold", "l-threshold", required}, {0, "tun-type", "tun-type", required}, {0, "tun-port", "tun-port", required},
	{0, "tun-nocsum", "tun-nocsum", none}, {0, "tun-csum", "tun-csum", none}, {0, "tun-remcsum", "tun-remcsum", none},
	{'c', "connection", "connection", none}, {0, "timeout", "timeout", none}, {0, "daemon", "daemon", none}, {0, "stats", "stats", none},
	{0, "rate", "rate", none}, {0, "thresholds", "thresholds", none}, {0, "persistent-conn", "persistent-conn", none},
	{0, "tun-info", "tun-info", none}, {0, "exact", "exact", none}, {0, "sort", "sort", none}, {0, "nosort", "nosort", none},
	{'n', "numeric", "numeric", none}, {0, "syncid", "syncid", required}, {0, "mcast-interface", "mcast-interface", required},
	{0, "mcast-group", "mcast-group", required}, {0, "mcast-port", "mcast-port", required}, {0, "mcast-ttl", "mcast-ttl", required},
	{0, "sync-maxlen", "sync-maxlen", required},
}

// Options that commands take.
var (
	ofService = []string{"service-address", "ipv6"}
	ofEdit    = append([]string{"scheduler", "persistent", "netmask", "pe", "ops", "sched-flags"}, ofService...)
	ofServer  = append([]string{"real-server", "forwarding-method", "weight", "u-threshold", "l-threshold", "tun-type", "tun-port", "tun-nocsum", "tun-csum", "tun-remcsum"}, ofService...)
	takes     = map[string][]string{
		"add-service": ofEdit, "edit-service": ofEdit, "delete-service": ofService,
		"add-server": ofServer, "edit-server": ofServer, "delete-server": append([]string{"real-server"}, ofService...),
		"list": append([]string{"connection", "timeout", "daemon", "stats", "rate", "thresholds", "persistent-conn", "tun-info", "exact",
			"sort", "nosort", "numeric"}, ofService...),
		"zero": ofService, "save": {"numeric"},
		"start-daemon": {"syncid", "mcast-interface", "mcast-group", "mcast-port", "mcast-ttl", "sync-maxlen"},
	}
	verbs = map[string]Verb{"add-service": AddService, "edit-service": EditService, "delete-service": DeleteService,
		"add-server": AddDestination, "edit-server": EditDestination, "delete-server": DeleteDestination}
)

// token is one option of a command line, or an argument that belongs to none.
type token struct {
	*option
	value string
	has   bool
	// as is the option as it was written.
	as string
}

// tokens takes a command line apart: -Ln is -L -n, -w3 and --weight=3 are -w 3.
func tokens(args []string) (out []token, err error) {
	group := "" // the argument whose letters are taken apart
	for i := 0; i < len(args); i++ {
		a := args[i]
		var t token
		var rest string
		switch {
		case strings.HasPrefix(a, "--") && len(a) > 2:
			long, value, has := strings.Cut(a[2:], "=")
			j := slices.IndexFunc(options, func(o option) bool { return o.long == long })
			switch {
			case j < 0:
				return nil, &UsageError{"--" + long + ": unknown option", 255}
			case has && options[j].value == none:
				return nil, &UsageError{a + ": option does not take an argument", 255}
			}
			t = token{&options[j], value, has, "--" + long}
		case len(a) > 1 && a[0] == '-':
			j := slices.IndexFunc(options, func(o option) bool { return o.short == a[1] && a[1] != 0 })
			if j < 0 {
				return nil, &UsageError{cmp.Or(group, a) + ": unknown option", 255}
			}
			t = token{option: &options[j], as: a[:2]}
			rest = strings.TrimPrefix(a[2:], "=")
			if t.option.value != none && rest != "" {
				t.value, t.has, rest = rest, true, ""
			}
		default:
			out = append(out, token{value: a})
			continue
		}
		next := i+1 < len(args)
		switch {
		case t.has || t.option.value == none:
		case t.option.value == required && !next:
			return nil, &UsageError{t.as + ": missing argument", 255}
		case t.option.value == required || next && !strings.HasPrefix(args[i+1], "-"):
			i++
			t.value, t.has = args[i], true
		}
		out = append(out, t)
		if rest == "" {
			group = ""
		} else {
			group = cmp.Or(group, a)
			args = slices.Insert(slices.Clone(args), i+1, "-"+rest)
		}
	}
	return out, nil
}

// ParseCommand reads a command line of ipvsadm; what it refuses is a [*UsageError].
func ParseCommand(args []string, names Resolver) (*Command, error) {
	list, err := tokens(args)
	if err != nil {
		return nil, err
	}
	if len(list) == 0 || list[0].option == nil || list[0].name != "" {
		return nil, noCommand(strings.Join(args[:min(1, len(args))], ""))
	}
	c := &Command{Name: list[0].long, Given: map[string]bool{}}
	if c.Name == "clear" {
		c.Name = "flush"
	}
	c.Change = Change{Do: verbs[c.Name], Destination: Destination{Forward: Route, Weight: 1}}
	p := &reader{Command: c, names: names}
	if err := p.command(list[0].value); err != nil {
		return nil, err
	}
	if c.Name == "help" || c.Name == "version" {
		return c, nil
	}
	extra := ""
	for _, t := range list[1:] {
		switch {
		case t.option == nil && c.Name == "set" && p.numbers < 3:
			err = p.timeout(t.value)
		case t.option == nil:
			if extra == "" {
				extra = t.value
			}
		case t.name == "":
			err = illegal("invalid option `%s'", t.as)
		case c.Given[t.name]:
			err = illegal("multiple '%s' options specified", t.name)
		default:
			c.Given[t.name] = true
			err = p.option(t)
		}
		if err != nil {
			return nil, err
		}
	}
	if extra != "" {
		return nil, illegal("unexpected argument %s", extra)
	}
	return c, p.finish()
}

// reader gathers a command from its options.
type reader struct {
	*Command
	names   Resolver
	numbers int
	flags   string
	mask    string
	real    string
}

// command reads the value of the command itself.
func (p *reader) command(v string) error {
	switch p.Name {
	case "set":
		if v != "" {
			return p.timeout(v)
		}
	case "start-daemon", "stop-daemon":
		p.Daemon.Role = Role(v)
		if p.Daemon.Role != Master && p.Daemon.Role != Backup {
			return illegal("%s", map[string]string{"start-daemon": "illegal start-daemon parameter specified", "stop-daemon": "illegal start_daemon specified"}[p.Name])
		}
	}
	return nil
}

func (p *reader) timeout(v string) error {
	n, err := strconv.ParseUint(v, 10, 31)
	if err != nil {
		return illegal("invalid timeout value `%s' specified", v)
	}
	*[]*uint32{&p.Timeouts.TCP, &p.Timeouts.TCPFin, &p.Timeouts.UDP}[p.numbers] = uint32(n)
	p.numbers++
	return nil
}

// option reads one option.
func (p *reader) option(t token) (err error) {
	s, d, v := &p.Change.Service, &p.Change.Destination, t.value
	number := func(low, high uint64) (n uint64) {
		if n, err = strconv.ParseUint(v, 10, 64); err != nil || n < low || n > high {
			err = illegal("illegal %s specified", strings.NewReplacer("-threshold", "_threshold", "tun-port", "tunnel port").Replace(t.long))
		}
		return n
	}
	switch t.long {
	case "tcp-service", "udp-service", "sctp-service":
		s.Protocol = Protocol(strings.ToUpper(strings.TrimSuffix(t.long, "-service")))
		if s.Addr, err = p.address(v); err != nil {
			return illegal("illegal virtual server address[:port] specified")
		}
	case "fwmark-service":
		n, err := strconv.ParseUint(v, 10, 32)
		if err != nil || n == 0 {
			return illegal("invalid fwmark value `%s' specified", v)
		}
		s.Mark = uint32(n)
	case "ipv6":
		s.V6 = true
	case "scheduler":
		s.Scheduler = v
	case "persistent":
		s.Persistent = DefaultPersistence
		if t.has {
			n, err := strconv.ParseUint(v, 10, 31)
			if err != nil || n == 0 {
				return illegal("invalid timeout value `%s' specified", v)
			}
			s.Persistent = time.Duration(n) * time.Second
		}
	case "netmask":
		p.mask = v
	case "pe":
		s.Engine = v
	case "ops":
		s.OnePacket = true
	case "sched-flags":
		p.flags = v
	case "real-server":
		p.real = v
	case "masquerading":
		d.Forward = Masq
	case "ipip":
		d.Forward = Tunnel
	case "weight":
		d.Weight = int(number(0, MaxWeight))
	case "u-threshold":
		d.Upper = uint32(number(0, 1<<32-1))
	case "l-threshold":
		d.Lower = uint32(number(0, 1<<32-1))
	case "tun-type":
		if d.Encap.Type = v; v == "ipip" {
			d.Encap.Type = ""
		} else if !slices.Contains(encaps, v) {
			return illegal("illegal tunnel type specified")
		}
	case "tun-port":
		d.Encap.Port = uint16(number(1, 65535))
	case "tun-csum", "tun-remcsum":
		d.Encap.Checksum = t.long[len("tun-"):]
	case "syncid":
		p.Daemon.SyncID = int(number(0, 255))
	case "sync-maxlen":
		p.Daemon.MaxLen = uint16(number(1, 65535-20-8))
	case "mcast-interface":
		p.Daemon.Interface = v
	case "mcast-port":
		p.Daemon.Port = uint16(number(1, 65535))
	case "mcast-ttl":
		p.Daemon.TTL = uint8(number(1, 255))
	case "mcast-group":
		if p.Daemon.Group, err = netip.ParseAddr(v); err != nil || !p.Daemon.Group.IsMulticast() {
			return illegal("invalid IPv4 mcast-group `%s'", v)
		}
	}
	return err
}

// address reads host[:port], where either may be a name. IPv6 has brackets before a port.
func (p *reader) address(v string) (netip.AddrPort, error) {
	host, port := v, ""
	if i := strings.LastIndexByte(v, ':'); i >= 0 && (strings.Count(v, ":") == 1 || v[max(i-1, 0)] == ']') {
		host, port = v[:i], v[i+1:]
	}
	a, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	if err != nil && p.names != nil {
		a, err = p.names.Host(host)
	}
	if err != nil || a.Zone() != "" {
		return netip.AddrPort{}, fmt.Errorf("%q is no address: %w", host, ErrInvalid)
	}
	var n uint64
	if port != "" || host != v {
		n, err = strconv.ParseUint(port, 10, 16)
		if err != nil && p.names != nil {
			var named uint16
			named, err = p.names.Port(p.Change.Service.Protocol, port)
			n = uint64(named)
		}
	}
	return netip.AddrPortFrom(a.Unmap(), uint16(n)), err
}

// finish checks the options against the command, and each other.
func (p *reader) finish() error {
	s, d := &p.Change.Service, &p.Change.Destination
	if p.Given["ipv6"] && s.Mark == 0 {
		return illegal("-6 used before -f\n")
	}
	if p.Name == "set" && p.numbers < 3 {
		return illegal("--set option requires 3 timeout values")
	}
	for _, o := range options { // in their order, so that messages do not vary
		if p.Given[o.name] && !slices.Contains(takes[p.Name], o.name) {
			return illegal("Illegal '%s' option with the '%s' command", o.name, p.Name)
		}
	}
	if p.Name == "list" {
		return p.finishList()
	}
	need := func(o string) error {
		if !p.Given[o] {
			return illegal("You need to supply the '%s' option for the '%s' command", o, p.Name)
		}
		return nil
	}
	do, change := verbs[p.Name]
	if !change {
		return nil
	}
	if err := need("service-address"); err != nil {
		return err
	}
	if do >= AddDestination {
		if err := need("real-server"); err != nil {
			return err
		}
		return p.finishServer(s, d)
	}
	return p.finishService(s)
}

func (p *reader) finishService(s *Service) error {
	if s.OnePacket && s.Mark == 0 && s.Protocol != UDP {
		return illegal("One-Packet Scheduling is only for UDP virtual services")
	}
	if p.Change.Do != DeleteService && s.Mark == 0 && s.Addr.Port() == 0 && s.Persistent == 0 {
		return illegal("Zero port specified for non-persistent service")
	}
	if p.mask != "" {
		if err := p.netmask(s); err != nil {
			return err
		}
	}
	for _, f := range strings.Split(p.flags, ",") {
		if f == "" {
			continue
		}
		i := slices.IndexFunc([]string{"fallback", "port"}, func(n string) bool { return f == "sh-"+n || f == "mh-"+n })
		switch {
		case i >= 0 && schedFlag(s.scheduler(), i) != f:
			return illegal("incompatible scheduler flag `%s'", f)
		case i < 0:
			if i = slices.Index([]string{"flag-1", "flag-2", "flag-3"}, f); i < 0 {
				return illegal("invalid scheduler flag `%s'", f)
			}
		}
		s.Flags |= 1 << i
	}
	return nil
}

// netmask reads how clients are grouped. A mask with holes is refused: it would not
// group networks.
func (p *reader) netmask(s *Service) error {
	n, err := strconv.Atoi(p.mask)
	if !s.is6() {
		n, err = 0, ErrInvalid
		if a, e := netip.ParseAddr(p.mask); e == nil && a.Is4() {
			b := a.As4()
			for n < 32 && b[n/8]&(0x80>>(n%8)) != 0 {
				n++
			}
			if full, _ := netip.AddrFrom4([4]byte{255, 255, 255, 255}).Prefix(n); full.Addr() == a {
				err = nil
			}
		}
	}
	if err != nil || n < 1 || n > s.bits() {
		if s.is6() {
			return illegal("illegal ipv6 netmask specified")
		}
		return illegal("illegal virtual server persistent mask specified")
	}
	if n < s.bits() {
		s.Group = n
	}
	return nil
}

func (p *reader) finishServer(s *Service, d *Destination) (err error) {
	if d.Addr, err = p.address(p.real); err != nil {
		return illegal("illegal real server address[:port] specified")
	}
	if d.Addr.Addr().Is6() != s.is6() && d.Forward != Tunnel && p.Change.Do != DeleteDestination {
		return illegal("Different address family is allowed only for tunneling servers")
	}
	if err := p.tunnel(d); err != nil {
		return err
	}
	// Only masquerading can change the port.
	if s.Mark == 0 && (d.Addr.Port() == 0 || d.Forward != Masq && p.Change.Do != DeleteDestination) {
		d.Addr = netip.AddrPortFrom(d.Addr.Addr(), s.Addr.Port())
	}
	return nil
}

// tunnel checks the options of a tunnel against its type.
func (p *reader) tunnel(d *Destination) error {
	sums := slices.DeleteFunc([]string{"tun-csum", "tun-nocsum", "tun-remcsum"}, func(o string) bool { return !p.Given[o] })
	if d.Forward != Tunnel {
		if len(sums) > 0 || p.Given["tun-type"] || p.Given["tun-port"] {
			return illegal("Tunnel options conflict with forward method")
		}
		return nil
	}
	typ := cmp.Or(d.Encap.Type, "ipip")
	if typ == "gue" && !p.Given["tun-port"] {
		return illegal("You need to supply the 'tun-port' option for the 'gue' tunnel type")
	}
	for _, o := range append([]string{"tun-port"}, sums...) {
		if p.Given[o] && (typ == "ipip" || typ == "gre" && (o == "tun-port" || o == "tun-remcsum")) {
			return illegal("Illegal '%s' option with the '%s' tunnel type", o, typ)
		}
	}
	if len(sums) > 1 {
		return illegal("The option '%s' conflicts with the '%s' option in the '%s' tunnel type", sums[0], sums[1], typ)
	}
	return nil
}

// finishList refuses lists that are two things at once.
func (p *reader) finishList() error {
	for _, o := range [][2]string{{"service-address", "connection"}, {"daemon", "timeout"}, {"timeout", "service-address"},
		{"daemon", "service-address"}, {"timeout", "connection"}, {"daemon", "connection"}} {
		if p.Given[o[0]] && p.Given[o[1]] {
			return illegal("The option '%s' conflicts with the '%s' option in the 'list' command", o[0], o[1])
		}
	}
	other := p.Given["timeout"] || p.Given["daemon"]
	if (other || p.Given["connection"]) && (p.Given["stats"] || p.Given["rate"] || p.Given["thresholds"]) || other && p.Given["persistent-conn"] {
		return illegal("options conflicts in the list command")
	}
	return nil
}

// ParseRules reads the commands that "ipvsadm -S" writes and "ipvsadm -R" reads: a
// line for each service (-A) and destination (-a), addresses and ports as numbers.
func ParseRules(text string) (Table, error) {
	e := newEditor(nil)
	for n, line := range strings.Split(text, "\n") {
		c, err := ParseLine(line, nil)
		if err == nil && c == nil {
			continue
		}
		if err == nil && c.Name != "add-service" && c.Name != "add-server" {
			err = fmt.Errorf("%s is neither -A nor -a: %w", c.Name, ErrInvalid)
		}
		if err == nil {
			if err = e.do(c.Change); err != nil {
				err = fmt.Errorf("%w: %w", ErrInvalid, err)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("line %d, %q: %w", n+1, strings.TrimSpace(line), err)
		}
	}
	return e.t, e.t.Validate()
}

// ParseLine reads one line of what "ipvsadm -R" reads; nil is one that is empty or a
// comment.
func ParseLine(line string, names Resolver) (*Command, error) {
	w := strings.Fields(line)
	if len(w) > 0 && w[0] == "ipvsadm" {
		w = w[1:]
	}
	if len(w) == 0 || strings.HasPrefix(w[0], "#") {
		return nil, nil
	}
	return ParseCommand(w, names)
}
