package ldirectord

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// place is where a key may stand.
type place uint8

const (
	global place = 1 << iota
	virtual
	both = global | virtual
)

// key is what a key may be.
type key struct {
	place place
	valid func(string) error
}

// keys are all keys but those that begin a server: virtual, real and fallback.
var keys = map[string]key{
	"checktimeout": {both, number(1)}, "negotiatetimeout": {both, number(1)}, "checkinterval": {both, number(1)},
	"checkcount": {both, number(1)}, "failurecount": {both, number(1)},
	"quiescent": {both, yesNo}, "readdquiescent": {both, yesNo}, "cleanstop": {both, yesNo},
	"emailalert": {both, nil}, "emailalertfrom": {both, nil}, "emailalertfreq": {both, number(0)}, "emailalertstatus": {both, states}, "smtp": {both, nil},
	"fallbackcommand": {both, nil},

	"autoreload": {global, yesNo}, "supervised": {global, yesNo}, "fork": {global, yesNo},
	"callback": {global, nil}, "execute": {global, nil}, "logfile": {global, nil}, "maintenancedir": {global, nil},

	"checktype": {virtual, checkType}, "service": {virtual, service}, "checkport": {virtual, number(1)}, "checkcommand": {virtual, nil},
	"request": {virtual, nil}, "receive": {virtual, expression}, "httpmethod": {virtual, oneOf("GET", "HEAD")}, "virtualhost": {virtual, nil},
	"login": {virtual, nil}, "passwd": {virtual, nil}, "database": {virtual, nil}, "secret": {virtual, nil},
	"scheduler": {virtual, oneOf(ipvs.Schedulers...)}, "persistent": {virtual, number(1)}, "netmask": {virtual, netmask},
	"protocol": {virtual, oneOf("tcp", "udp", "fwm")}, "ops": {virtual, yesNo},
	"monitorfile": {virtual, nil}, "servicename": {virtual, nil}, "comment": {virtual, nil},
}

// servicePorts are the ports that imply a service, and the service's port where a
// firewall mark has none.
var servicePorts = map[uint16]string{
	21: "ftp", 25: "smtp", 53: "dns", 80: "http", 110: "pop", 119: "nntp", 143: "imap", 389: "ldap", 443: "https", 587: "submission", 636: "ldaps",
	993: "imaps", 995: "pops", 1521: "oracle", 1812: "radius", 3128: "http_proxy", 3306: "mysql", 5432: "pgsql", 5060: "sip",
}

func number(least int) func(string) error {
	return func(v string) error {
		if n, err := strconv.Atoi(v); err != nil || n < least {
			return fmt.Errorf("is not a whole number from %d", least)
		}
		return nil
	}
}

func yesNo(v string) error { return oneOf("yes", "no")(v) }

func oneOf(words ...string) func(string) error {
	return func(v string) error {
		if slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(w, v) }) {
			return nil
		}
		return fmt.Errorf("is not one of %s", strings.Join(words, ", "))
	}
}

func checkType(v string) error {
	if number(1)(v) == nil {
		return nil
	}
	if err := oneOf("negotiate", "connect", "external", "external-perl", "ping", "on", "off")(v); err != nil {
		return fmt.Errorf("%w, nor a number", err)
	}
	return nil
}

func service(v string) error {
	if v == "none" || probe.Known(probe.Kind(v)) && !slices.Contains([]probe.Kind{probe.Connect, probe.Ping, probe.External, probe.Datagram}, probe.Kind(v)) {
		return nil
	}
	return fmt.Errorf("is not a service that can be asked")
}

func expression(v string) error {
	_, err := probe.Compile(v)
	return err
}

func states(v string) error {
	words := list(v)
	for _, w := range words {
		if err := oneOf("all", "none", "starting", "running", "stopping", "reloading")(w); err != nil {
			return err
		}
	}
	if len(words) > 1 && slices.Contains(words, "none") {
		return fmt.Errorf("says none and something else")
	}
	return nil
}

func netmask(v string) error {
	_, err := maskBits(v)
	return err
}

// maskBits is the length of a mask written as 255.255.255.0 or as a number.
func maskBits(v string) (int, error) {
	if n, err := strconv.Atoi(v); err == nil && n >= 1 && n <= 128 {
		return n, nil
	}
	a, err := netip.ParseAddr(v)
	if err == nil && a.Is4() {
		bits := fmt.Sprintf("%08b%08b%08b%08b", a.As4()[0], a.As4()[1], a.As4()[2], a.As4()[3])
		if n := strings.IndexByte(bits+"0", '0'); n > 0 && !strings.Contains(bits[n:], "1") {
			return n, nil
		}
	}
	return 0, fmt.Errorf("is neither a mask such as 255.255.255.0 nor the length of a prefix")
}

// list splits words at commas and blanks.
func list(v string) []string {
	return strings.FieldsFunc(v, func(r rune) bool { return r == ',' || r == ' ' || r == '\t' })
}
