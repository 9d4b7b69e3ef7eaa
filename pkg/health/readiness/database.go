package readiness

import (
	"context"
	"net/netip"

	"github.com/quorate/quorate/pkg/postgres/definition"
)

func (c *check) isDatabase() bool {
	return c.op.Provider == "quorate" && c.op.Type == definition.AgentType
}

// needDatabasePort checks a node on which no server of ocf:quorate:postgres runs. The agent's validate-all
// tells whether PostgreSQL is installed, and a supervisor reports what keeps its own server from starting.
func (c *check) needDatabasePort(ctx context.Context) {
	spec, err := definition.FromParams(c.id, c.op.Params)
	if err == nil && !c.here && !c.active(ctx) {
		port := uint16(spec.Port)
		c.needPorts([]netip.AddrPort{netip.AddrPortFrom(netip.IPv4Unspecified(), port), netip.AddrPortFrom(netip.IPv6Unspecified(), port)})
	}
}
