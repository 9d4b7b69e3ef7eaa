package mon

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
)

// global sets a variable of the file.
func (p *parser) global(name, v string) error {
	c := p.c
	number := func(to *int) error {
		n, err := strconv.Atoi(v)
		if err != nil || n < 0 {
			return errors.New("it is not a whole number")
		}
		*to = n
		return nil
	}
	duration := func(to *time.Duration) (err error) {
		if v == "" {
			return errors.New("it has no value")
		}
		*to, err = ParseTime(v)
		return err
	}
	yes := func(to *bool) error {
		if *to = v == "yes"; !*to && v != "no" {
			return errors.New("it is neither yes nor no")
		}
		return nil
	}
	switch name {
	case "alertdir":
		c.AlertDirs = strings.Split(v, ":")
	case "mondir":
		c.MonitorDirs = strings.Split(v, ":")
	case "statedir":
		c.StateDir = v
	case "logdir":
		c.LogDir = v
	case "basedir":
		p.base = v
	case "cfbasedir":
		c.ConfigDir = v
	case "authfile":
		c.AuthFile = v
	case "authtype":
		c.AuthTypes = strings.Fields(v)
		for _, t := range c.AuthTypes {
			switch t {
			case "getpwnam", "userfile", "pam", "trustlocal":
			case "shadow":
				p.say(diag.Warning, "write getpwnam", "authtype shadow was never implemented; nobody can log in by it")
			default:
				return fmt.Errorf("%s is not one of getpwnam, userfile, pam, trustlocal", t)
			}
		}
	case "userfile", "pamservice", "monremote", "clientallow", "snmpport", "snmp":
		p.say(diag.Warning, "", "%s has no effect here", name)
	case "serverbind":
		c.ServerBind = v
	case "trapbind":
		c.TrapBind = v
	case "serverport":
		return number(&c.ServerPort)
	case "trapport":
		return number(&c.TrapPort)
	case "pidfile":
		c.PidFile = v
	case "maxprocs":
		return number(&c.MaxProcs)
	case "histlength":
		return number(&c.HistLength)
	case "dep_recur_limit":
		return number(new(int)) // conditions that depend on themselves end by themselves
	case "historicfile":
		c.HistoricFile = v
	case "historictime":
		return duration(&c.HistoricTime)
	case "cltimeout":
		return duration(&c.ClientTimeout)
	case "randstart":
		return duration(&c.RandStart)
	case "dep_memory":
		return duration(&p.memory)
	case "dep_behavior":
		return behavior(v, &p.behavior)
	case "dtlogfile":
		p.dtlog = v
	case "dtlogging":
		return yes(&p.logging)
	case "monerrfile":
	case "startupalerts_on_reset":
		return yes(&c.StartupOnReset)
	case "syslog_facility":
		c.Facility = v
	default:
		return errors.New("there is no such variable")
	}
	return nil
}

func behavior(v string, to *Behavior) error {
	switch b := Behavior(v); b {
	case SuppressAlerts, SuppressMonitors, SuppressHosts:
		*to = b
		return nil
	}
	return fmt.Errorf("%q is not one of a, m, hm", v)
}
