package netwatch

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// listen asks for a scan whenever a link or an address changes. Without netlink
// notifications it asks once a second.
func (w *Watch) listen(ctx context.Context) {
	for logged := false; ; logged = true {
		err := w.receive(ctx)
		if ctx.Err() != nil {
			return
		}
		if !logged {
			w.cfg.Log.Warn(fmt.Sprintf("no netlink notifications (%v): addresses and carriers are polled instead", err))
		}
		w.poke()
		time.Sleep(retry)
	}
}

// receive asks for a scan after each relevant notification.
func (w *Watch) receive(ctx context.Context) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	socket := os.NewFile(uintptr(fd), "netlink")
	defer socket.Close()
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Groups: unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR}); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	w.poke()
	buf := make([]byte, 4096)
	for {
		n, err := socket.Read(buf)
		if errors.Is(err, unix.ENOBUFS) { // notifications were dropped
			w.poke()
			continue
		} else if err != nil {
			return err
		}
		if list, err := syscall.ParseNetlinkMessage(buf[:n]); err != nil || slices.ContainsFunc(list, w.relevant) {
			w.poke()
		}
	}
}

// relevant is false for the renewal of a floating address's lifetime. An address from DHCP has a lifetime too.
func (w *Watch) relevant(m syscall.NetlinkMessage) bool {
	const flags = 2 // offset in struct ifaddrmsg
	if m.Header.Type != unix.RTM_NEWADDR || len(m.Data) < unix.SizeofIfAddrmsg || m.Data[flags]&unix.IFA_F_PERMANENT != 0 {
		return true
	}
	attributes, _ := syscall.ParseNetlinkRouteAttr(&m) // without any, the next notification tells
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(attributes, func(a syscall.NetlinkRouteAttr) bool {
		ip, _ := netip.AddrFromSlice(a.Value)
		return a.Attr.Type == unix.IFA_LOCAL && ip.Is4() && w.held[ip] == nil
	})
}
