package h2c

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/haresources"
)

// currentClass chooses the class under which a resource runs the agent that it
// runs with "crm no": an address is always built in; then come a script in
// resource.d, an init script, a built-in agent and the OCF agent.
func (c *converter) currentClass(line int, r haresources.Resource) string {
	name := r.Script
	_, builtin := agents.Lookup("heartbeat", "", name)
	script, initScript := has(c.o.HeartbeatScript, name), has(c.o.LSBScript, name)
	replaced := !agents.IsAddress("heartbeat", "", name) && (has(c.o.OwnScript, name) || initScript && !script)
	// Class lsb passes no arguments. Class heartbeat does, and finds init scripts too.
	lsb := "lsb"
	if len(r.Args) > 0 {
		lsb = "heartbeat"
	}
	switch {
	case r.Shipped() && !replaced && !c.o.NoOCF:
		return "ocf"
	case script:
		return "heartbeat"
	case initScript:
		return lsb
	case builtin, r.Shipped():
		return "heartbeat"
	case ocfParams[name] != nil && !c.o.NoOCF:
		return "ocf"
	case has(c.o.SystemdUnit, name):
		return "systemd"
	}
	c.warnf(line, "install it, or correct the name", name+" is an unknown Resource Agent: neither an OCF agent nor a script of that name is here; class "+lsb+" is assumed")
	return lsb
}

// shippedArguments names the arguments of one of Heartbeat's own scripts.
func (c *converter) shippedArguments(line int, r haresources.Resource) (out []param) {
	named, extra := r.OCFParams()
	if len(extra) > 0 {
		c.warnf(line, "remove it", fmt.Sprintf("%s has no use for [%s]: it is left out", r.Script, strings.Join(extra, "::")))
	}
	for i, p := range named {
		out = append(out, param{i, p.Name, p.Value})
	}
	return out
}

// startTimeout is how many seconds a service may take to start with "crm no".
const startTimeout = 300

// operations returns the monitor of a resource, and the timeouts without which a
// slow service that runs with "crm no" would fail at the default of 20 s.
func (c *converter) operations(id string, r haresources.Resource) *cib.Element {
	op := func(suffix, name, interval string, timeout int) *cib.Element {
		return cib.New("op", "id", c.unique(0, id+suffix), "name", name, "interval", interval, "timeout", fmt.Sprintf("%ds", timeout))
	}
	ops := cib.New("operations")
	if addressTypes[r.Script] {
		return ops.WithChild(op("_mon", "monitor", "5s", 5))
	}
	if c.o.Dialect == Heartbeat {
		return ops.WithChild(op("_mon", "monitor", "120s", 60))
	}
	least := delayTimeout(r)
	ops = ops.WithChildren(op("_mon", "monitor", "120s", max(60, least)), op("_start", "start", "0", max(startTimeout, least)))
	if stop := max(int((c.o.StopTimeout+time.Second-1)/time.Second), least); stop > 0 {
		ops = ops.WithChild(op("_stop", "stop", "0", stop))
	}
	return ops
}

// delayTimeout returns the seconds within which any action of a Delay ends, and 0
// for other resources.
func delayTimeout(r haresources.Resource) int {
	if r.Script != "Delay" {
		return 0
	}
	const agentDefault, margin = 30, 10
	longest := agentDefault
	for _, a := range r.Args {
		if n, err := strconv.Atoi(a); err == nil {
			longest = max(longest, n)
		}
	}
	return longest + margin
}
