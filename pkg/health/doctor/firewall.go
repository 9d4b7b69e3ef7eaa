package doctor

import (
	"context"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/firewall"
)

// firewall looks for the rule that explains missing heartbeats.
func (in inspector) firewall(ctx context.Context, port int, silent bool, media []hacf.Medium) {
	wall, err := firewall.Read(ctx)
	if err != nil {
		in.Findings.Add(finding.FirewallUnread, in.Name, strconv.Itoa(port), err.Error())
		return
	}
	for _, m := range media {
		peer, _ := netip.ParseAddr(m.Address) // a broadcast has none
		rule, direction := wall.DropsHeartbeats(firewall.Link{Interface: m.Iface, Port: uint16(port), Peer: peer}, silent)
		if m.Iface == "" || m.Port != port || rule == "" {
			continue
		}
		if commands := strings.Join(wall.Commands, " or "); direction == "" {
			in.Findings.Add(finding.PortDropped, in.Name, strconv.Itoa(port), commands, rule)
		} else {
			in.Findings.Add(finding.PeerDropped, in.Name, strconv.Itoa(port), commands, rule, direction+" "+m.Address)
		}
		return
	}
}
