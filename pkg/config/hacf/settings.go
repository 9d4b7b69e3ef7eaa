package hacf

import (
	"errors"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

type dur = time.Duration

// ignore is for directives whose value needs no check.
func ignore(*parser, string) {}

func anyTime(field func(*Config) *dur) func(*parser, string) {
	return func(p *parser, v string) { p.time(v, field, false) }
}

func positiveTime(field func(*Config) *dur) func(*parser, string) {
	return func(p *parser, v string) { p.time(v, field, true) }
}

func (p *parser) time(v string, field func(*Config) *dur, positive bool) {
	d, extended, err := parseTime(v)
	if err != nil || positive && d <= 0 {
		what := "is not a time"
		switch {
		case err == nil:
			what = "must be more than zero, in whole milliseconds"
		case errors.Is(err, errOverAYear):
			what = errOverAYear.Error()
		}
		p.invalid(v, "Invalid %s [%s]: it %s", p.dir.Name, v, what)
		return
	}
	if extended && !p.extendedTimeWarned {
		p.extendedTimeWarned = true
		p.warnf("a bare number is seconds", "[%s]: Heartbeat itself knows only ms and us in ha.cf", v)
	}
	*field(p.cfg) = d
}

func (p *parser) bool(v string) (value, ok bool) {
	if value, ok = parseBool(v); !ok {
		p.invalid(v, "Invalid %s [%s]: it is neither on nor off", p.dir.Name, v)
	}
	return value, ok
}

func boolean(field func(*Config) *bool) func(*parser, string) {
	return func(p *parser, v string) {
		if b, ok := p.bool(v); ok && field != nil {
			*field(p.cfg) = b
		}
	}
}

// integer reads a whole number in [lo, hi].
func (p *parser) integer(v string, lo, hi int) (int, bool) {
	n, err := strconv.Atoi(v)
	return n, err == nil && n >= lo && n <= hi
}

func intIn(lo, hi int, field func(*Config) *int) func(*parser, string) {
	return func(p *parser, v string) {
		n, ok := p.integer(v, lo, hi)
		if !ok {
			p.invalid(v, "Invalid %s [%s]: it is not a number from %d to %d", p.dir.Name, v, lo, hi)
			return
		}
		if field != nil {
			*field(p.cfg) = n
		}
	}
}

func oneOf(field func(*Config) *string, words ...string) func(*parser, string) {
	return func(p *parser, v string) {
		for _, w := range words {
			if v == w {
				if field != nil {
					*field(p.cfg) = v
				}
				return
			}
		}
		p.invalid(v, "Invalid %s [%s]: it is not one of %s", p.dir.Name, v, strings.Join(words, ", "))
	}
}

func absolutePath(field func(*Config) *string) func(*parser, string) {
	return func(p *parser, v string) {
		if !strings.HasPrefix(v, "/") {
			p.invalid(v, "Invalid %s [%s]: it is not an absolute path", p.dir.Name, v)
			return
		}
		*field(p.cfg) = v
	}
}

func (p *parser) node(v string) {
	name := strings.ToLower(v)
	switch {
	case !validNodeName(name):
		p.invalid(v, "Invalid node name [%s]", v)
	case p.cfg.HasNode(name):
		p.warnf("remove one of the two", "node %s is listed twice", name)
	case len(p.cfg.Nodes) == MaxNodes:
		p.invalid(v, "node %s is one too many: there are %d at most", name, MaxNodes)
	default:
		p.cfg.Nodes = append(p.cfg.Nodes, name)
	}
}

func (p *parser) autoFailback(v string) {
	if strings.EqualFold(v, "legacy") {
		p.cfg.AutoFailback = FailbackLegacy
	} else if b, ok := parseBool(v); !ok {
		p.invalid(v, "Invalid auto_failback [%s]: it is none of on, off, legacy", v)
	} else if b {
		p.cfg.AutoFailback = FailbackOn
	} else {
		p.cfg.AutoFailback = FailbackOff
	}
}

func (p *parser) niceFailback(v string) {
	b, ok := p.bool(v)
	if !ok {
		return
	}
	p.cfg.AutoFailback = FailbackLegacy
	if b {
		p.cfg.AutoFailback = FailbackOff
	}
	p.warnf("write auto_failback "+p.cfg.AutoFailback.String(), "Directive nice_failback is obsolete")
}

func (p *parser) crm(v string) {
	p.cfg.params["crm"], p.cfg.params["pacemaker"] = v, v
	switch low := strings.ToLower(v); low {
	case "respawn":
		p.cfg.CRM = CRMRespawn
	case "manual", "minimal":
		p.cfg.CRM = CRMManual
		p.warnf("", "crm %s is not implemented yet: it is read as yes", low)
	case "valgrind":
		p.cfg.CRM = CRMOn
		p.warnf("", "crm valgrind is read as yes")
	default:
		b, ok := parseBool(v)
		if !ok {
			p.invalid(v, "Invalid %s [%s]: it is none of yes, no, respawn, manual", p.dir.Name, v)
			return
		}
		p.cfg.CRM = CRMOff
		if b {
			p.cfg.CRM = CRMOn
		}
	}
}

func (p *parser) autojoin(v string) {
	switch low := strings.ToLower(v); low {
	case "none", "other", "any":
		p.cfg.Autojoin = low
	default:
		p.invalid(v, "Invalid autojoin directive [%s]", v)
	}
}

func (p *parser) rtprio(v string) {
	// The range of SCHED_FIFO on Linux.
	n, ok := p.integer(v, 1, 99)
	if !ok {
		p.invalid(v, "Illegal realtime priority [%s]: it is not a number from 1 to 99", v)
		return
	}
	p.cfg.RTPrio = n
}

func (p *parser) logfacility(v string) {
	low := strings.ToLower(v)
	if !facilities[low] {
		p.invalid(v, "Log facility(%s) not valid", v)
		return
	}
	p.cfg.Log.Facility = low
}

func (p *parser) watchdog(v string) {
	switch {
	case !strings.HasPrefix(v, "/"):
		p.invalid(v, "Invalid watchdog [%s]: it is not an absolute path", v)
	case p.cfg.Watchdog != "":
		p.errorf("keep one of the two lines", "Watchdog [%s] is a second one: [%s] was given before", v, p.cfg.Watchdog)
	default:
		p.cfg.Watchdog = v
	}
}

func (p *parser) debug(v string) {
	if on, ok := parseBool(v); ok {
		if v = "0"; on {
			v = "1"
		}
	}
	intIn(0, 255, func(c *Config) *int { return &c.Log.Debug })(p, v)
}

func (p *parser) sysrqReset(v string) {
	if on, ok := p.bool(v); ok {
		p.cfg.NoSysrqReset = !on
	}
}

func (p *parser) metrics(v string) {
	host, port, err := net.SplitHostPort(v)
	_, portOK := p.integer(port, 1, 65535)
	_, notAddress := netip.ParseAddr(host)
	if err != nil || !portOK || host != "" && notAddress != nil && !validNodeName(host) {
		p.errorf("write for example 127.0.0.1:9664, [::1]:9664, or :9664 for all addresses", "Invalid metrics [%s]: it is not ADDRESS:PORT", v)
		return
	}
	p.cfg.Metrics = v
}

func (p *parser) env(v string) {
	name, value, ok := strings.Cut(v, "=")
	bare, verbatim := strings.CutPrefix(name, "agent.")
	if !ok || bare == "" || strings.Trim(strings.ToUpper(bare), "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != "" {
		p.invalid(v, "Invalid env [%s]: it is not NAME=VALUE", v)
		return
	}
	if verbatim && (bare == "PATH" || strings.HasPrefix(bare, "OCF_")) {
		p.invalid(v, "Invalid env [%s]: the cluster sets PATH and OCF_ variables itself", v)
		return
	}
	// The style is no directive of its own, because older versions refuse those that they do
	// not know, and ha.cf is copied between nodes.
	if name == "logstyle" {
		if value != "brief" && value != "heartbeat" {
			p.invalid(v, "Invalid env [%s]: logstyle is brief or heartbeat", v)
			return
		}
		p.cfg.Log.Brief = value == "brief"
	}
	p.cfg.Env = append(p.cfg.Env, EnvVar{name, value})
}
