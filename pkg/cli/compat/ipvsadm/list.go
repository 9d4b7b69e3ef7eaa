package ipvsadm

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// views are the options that choose what is listed of services; the first given counts.
var views = []struct {
	option string
	ipvs.View
}{{"stats", ipvs.Totals}, {"rate", ipvs.Rates}, {"thresholds", ipvs.Thresholds}, {"persistent-conn", ipvs.Persistence}, {"tun-info", ipvs.Tunnels}}

// list is the command -L.
func (t *tool) list(ctx context.Context, c *ipvs.Command) int {
	k, isKernel := t.Backend.(*ipvs.Kernel)
	if !isKernel {
		fmt.Fprintln(t.Stderr, "ipvsadm: "+t.note)
	}
	names := namesFor(ctx, c)
	switch {
	case c.Given["connection"]:
		list, err := t.Connections(ctx)
		if err != nil {
			return complain(t.Stderr, err)
		}
		fmt.Fprint(t.Stdout, ipvs.PrintConnections(list, names, c.Given["persistent-conn"]))
		return exitcode.OK
	case (c.Given["timeout"] || c.Given["daemon"]) && !isKernel:
		return complain(t.Stderr, fmt.Errorf("timeouts and sync daemons are IPVS's: %s", t.note))
	case c.Given["timeout"]:
		x, err := k.Timeouts(ctx)
		if err != nil {
			return complain(t.Stderr, err)
		}
		fmt.Fprintf(t.Stdout, "Timeout (tcp tcpfin udp): %d %d %d\n", x.TCP, x.TCPFin, x.UDP)
		return exitcode.OK
	case c.Given["daemon"]:
		list, err := k.Daemons(ctx)
		if err != nil {
			return complain(t.Stderr, err)
		}
		for _, d := range list {
			fmt.Fprintf(t.Stdout, "%s sync daemon (mcast=%s, syncid=%d, maxlen=%d, group=%s, port=%d, ttl=%d)\n",
				d.Role, d.Interface, d.SyncID, d.MaxLen, d.Group, d.Port, d.TTL)
		}
		return exitcode.OK
	}
	table, err := t.Read(ctx)
	if err != nil {
		return complain(t.Stderr, err)
	}
	if !c.Given["nosort"] {
		table.Sort()
	}
	if c.Given["service-address"] {
		key := c.Change.Service.Key()
		table = slices.DeleteFunc(table, func(s ipvs.Service) bool { return s.Key() != key })
		if len(table) == 0 {
			fmt.Fprintln(t.Stderr, "No such service")
			return exitNoList
		}
	} else if isKernel {
		version, size, err := k.Info()
		if err != nil {
			return complain(t.Stderr, err)
		}
		fmt.Fprintf(t.Stdout, "IP Virtual Server version %s (size=%d)\n", version, size)
	} else {
		fmt.Fprintln(t.Stdout, "IP Virtual Server by nftables")
	}
	view := ipvs.Connections
	for _, v := range slices.Backward(views) {
		if c.Given[v.option] {
			view = v.View
		}
	}
	fmt.Fprint(t.Stdout, table.Print(view, names))
	return exitcode.OK
}
