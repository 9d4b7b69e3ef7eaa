package mon

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// trap is a datagram that tells the state of a service.
type trap struct {
	from           string
	user, password string
	of             Ref
	code           int
	status         status
	summary        string
	detail         string
}

// receive reads traps until ctx ends.
func receive(ctx context.Context, c net.PacketConn, out chan<- trap) {
	context.AfterFunc(ctx, func() { c.Close() })
	b := make([]byte, 1<<16)
	for {
		n, from, err := c.ReadFrom(b)
		if err != nil {
			return
		}
		t, err := parseTrap(string(b[:n]))
		if err != nil {
			continue // noise of the network
		}
		if a, ok := from.(*net.UDPAddr); ok {
			t.from = a.IP.String()
		}
		select {
		case out <- t:
		case <-ctx.Done():
			return
		}
	}
}

// parseTrap reads lines KEY='VALUE'.
func parseTrap(text string) (trap, error) {
	v := map[string]string{}
	for line := range strings.Lines(text) {
		k, q, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "='")
		if !ok || !strings.HasSuffix(q, "'") {
			return trap{}, fmt.Errorf("%q is not KEY='VALUE'", line)
		}
		v[k] = unescape(strings.TrimSuffix(q, "'"))
	}
	code, err := strconv.Atoi(v["sta"])
	n, err2 := strconv.Atoi(v["spc"])
	if err != nil || err2 != nil || n < 0 || n > int(untested) || v["typ"] != "trap" {
		return trap{}, fmt.Errorf("this is no trap: %q", text)
	}
	return trap{user: v["usr"], password: v["pas"], of: Ref{Group: v["grp"], Service: v["svc"]}, code: code, status: status(n), summary: v["sum"], detail: v["dtl"]}, nil
}

// trapped takes a trap from who may send one.
func (d *Daemon) trapped(t trap) {
	if !d.auth.takes(t.from, t.user, t.password) {
		d.Log(fmt.Sprintf("a trap of %s for %s/%s is not taken: the trap section of %s does not allow it", t.from, t.of.Group, t.of.Service, d.cfg.AuthFile))
		return
	}
	d.m.trap(t, time.Now())
}

// trap makes the state of a trap that of its service, or of default/default where there
// is none of that name.
func (m *Machine) trap(t trap, now time.Time) {
	s := m.find(t.of)
	if s == nil {
		if s = m.find(Ref{Group: "default", Service: "default"}); s == nil {
			m.log("a trap of %s is for %s/%s, which is not in the configuration", t.from, t.of.Group, t.of.Service)
			return
		}
		named := *s.Service
		named.Env = append(named.Env[:len(named.Env):len(named.Env)], "MON_TRAP_INTENDED="+t.of.Group+":"+t.of.Service)
		defer func(old *Service) { s.Service = old }(s.Service)
		s.Service = &named
	}
	s.LastTrap, s.TrapFrom = now, t.from
	if s.TrapTimeout > 0 {
		s.trapBy = now.Add(s.TrapTimeout)
	}
	if s.trapUntil = (time.Time{}); s.TrapDuration > 0 && !t.status.good() {
		s.trapUntil = now.Add(s.TrapDuration)
	}
	m.take(s, result{code: t.code, status: t.status, kind: "trap", summary: t.summary, detail: t.detail}, now)
}
