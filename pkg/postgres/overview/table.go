package overview

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"
)

// Summary is the line above the table of the servers.
func (d *Database) Summary() string {
	text := fmt.Sprintf("PostgreSQL %s, durability %s", cmp.Or(d.Server(d.Primary).Version, strconv.Itoa(d.Version)), d.Durability)
	for i, a := range []Address{d.Address, d.ReadAddress} {
		if a.IP != "" {
			text += fmt.Sprintf(", %s%s on %s", []string{"", "reads at "}[i], net.JoinHostPort(a.IP, strconv.Itoa(d.Port)), cmp.Or(a.Node, "no node"))
		}
	}
	return text
}

// Cells are what the table shows of a server besides its node and role; "-" is nothing.
type Cells struct{ Timeline, Lag, Sync, PendingRestart string }

// Cells returns those of the server.
func (s Server) Cells() Cells {
	c := Cells{"-", "-", cmp.Or(string(s.Sync), "-"), cmp.Or(strings.Join(s.PendingRestart, ", "), "-")}
	if s.Timeline != 0 {
		c.Timeline = fmt.Sprint(s.Timeline)
	}
	if s.Lag != nil {
		c.Lag = Bytes(*s.Lag)
	}
	if s.ReplayDelay >= 1 {
		c.Lag += fmt.Sprintf(" (%.0f s)", s.ReplayDelay)
	}
	return c
}
