package lrm

import (
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// Some of Debian's agents give answers that would get a healthy service restarted, or a healthy node fenced.

// checkIPv6Monitor corrects a probe of Debian's IPv6addr, which also succeeds if another node answers for the address.
func checkIPv6Monitor(r *lrmcore.Result) {
	op := &r.Op
	if op.Type != "IPv6addr" || op.Name != "monitor" || r.Status != lrmcore.Done || r.RC != lrmcore.OK || !agents.Understood(op.Class, op.Provider, op.Type, op.Params) {
		return
	}
	ip, ok := agents.AddressOf(op.Class, op.Provider, op.Type, op.Params)
	lacks := func() bool {
		have, err := net.InterfaceAddrs()
		return err == nil && !slices.ContainsFunc(have, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && n.IP.Equal(ip.AsSlice())
		})
	}
	if ok && op.TargetRC() == lrmcore.NotRunning && lacks() && lacks() { // a list that changes while it is read can skip one
		r.RC = lrmcore.NotRunning
	}
}

// clearForStop removes what has made a stop fail, and reports whether that is worth repeating.
func (l *LRM) clearForStop(r *lrmcore.Result) bool {
	return r.Op.Name == "stop" && r.Status == lrmcore.Done && r.RC != lrmcore.OK && (l.removeDeadInterface(&r.Op) || r.Repeatable)
}

// removeDeadInterface removes the interface of a resource if it has no carrier, without which its agent refuses to.
func (l *LRM) removeDeadInterface(op *lrmcore.Op) bool {
	made, ok := agents.StackedInterfaceOf(op.Type, op.Params)
	if !ok {
		return false
	}
	link, err := netlink.LinkByName(made.Name)
	if err != nil || link.Type() != made.Kind || link.Attrs().RawFlags&unix.IFF_LOWER_UP != 0 {
		return false
	}
	l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed, and %s has no carrier: it is removed, and the stop is repeated", op.Resource, made.Name))
	return netlink.LinkDel(link) == nil
}
