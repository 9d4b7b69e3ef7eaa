package doctor

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/readiness"
	"github.com/quorate/quorate/pkg/sys/echo"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// largestFrame is the UDP payload of a full frame. The ICMP header is as long as UDP's.
const largestFrame = 1400

func (in inspector) network(ctx context.Context, conf *hacf.Config, keys *link.Keys) {
	var ports []int
	var peers []string
	for _, m := range conf.Media {
		if m.Iface == "" {
			continue
		}
		if ports = append(ports, m.Port); in.usable(m) && m.Address != "" {
			peers = append(peers, m.Address)
		}
	}
	in.duplicates(ctx, slices.Sorted(maps.Keys(in.MTU)))
	slices.Sort(ports)
	if len(ports) > 0 && keys != nil && in.missesPeer() {
		// It listens while the other checks run.
		heard := make(chan map[string]int, 1)
		go func(ports []int) { heard <- otherPorts(ports, *keys, min(conf.Keepalive*3/2, 5*time.Second)) }(slices.Clone(ports))
		defer func() { in.portsDiffer(conf, ports[0], <-heard) }()
	}
	for _, port := range slices.Compact(ports) {
		silent, taken := in.missesPeer(), in.portTaken(port)
		if in.Arbiter && !taken {
			in.Findings.Add(finding.ArbiterDown, in.Name)
		}
		if !taken && in.Status == nil && keys != nil {
			silent = !in.listen(port, *keys, min(2*conf.Keepalive, 5*time.Second))
		}
		if st := in.Status; silent || st != nil && st.Observed != nil && len(st.Observed.Links.Lossy) > 0 {
			in.firewall(ctx, port, silent, conf.Media)
		} else if in.peerOutside() {
			in.firewall(ctx, port, false, conf.Media)
		}
	}
	in.pathMTU(ctx, peers)
}

// duplicates reports the machines that have an address of one of this node's heartbeat interfaces.
func (in inspector) duplicates(ctx context.Context, interfaces []string) {
	for _, name := range interfaces {
		found, err := netlink.LinkByName(name) // also by an alternative name
		if err != nil {
			continue
		}
		owners := readiness.Duplicates(ctx, found.Attrs().Name, in.Root)
		for _, ip := range slices.SortedFunc(maps.Keys(owners), netip.Addr.Compare) {
			in.Findings.Add(finding.DuplicateAddress, in.Name, name, ip.String(), owners[ip].String())
		}
	}
}

// missesPeer reports whether heartbeats may be getting lost, in either direction.
func (in inspector) missesPeer() bool {
	st := in.Status
	return st == nil || !st.View.Quorum || slices.ContainsFunc(st.Peers, func(p ccm.PeerStatus) bool {
		return p.Name != st.Node && p.Type != "ping" && slices.ContainsFunc(p.Links, func(l ccm.LinkStatus) bool { return !l.Up })
	})
}

// peerOutside reports whether a node is missing from the view, perhaps because it does not hear this one.
func (in inspector) peerOutside() bool {
	st := in.Status
	return st != nil && slices.ContainsFunc(st.Peers, func(p ccm.PeerStatus) bool { return p.Type == "normal" && !st.View.Has(p.Name) })
}

func (in inspector) usable(m hacf.Medium) bool {
	found, err := netlink.LinkByName(m.Iface) // also by an alternative name
	if err != nil {
		in.Findings.Add(finding.NoInterface, in.Name, m.Iface)
		return false
	}
	ifi := found.Attrs()
	in.MTU[m.Iface] = strconv.Itoa(ifi.MTU)
	if ifi.Flags&net.FlagRunning == 0 {
		in.Findings.Add(finding.InterfaceDown, in.Name, m.Iface)
		return false
	}
	return true
}

// portTaken reports the processes that keep the daemon from opening its port.
func (in inspector) portTaken(port int) (taken bool) {
	if st := in.Status; st != nil && (st.Observed == nil || len(st.Observed.Links.Closed) == 0) {
		return false
	}
	for _, pid := range portOwners(port) {
		program := procfs.Name(pid)
		if taken = true; program != "quorate" { // an arbiter, or the daemon on its other links
			in.Findings.Add(finding.PortInUse, in.Name, strconv.Itoa(port), program, strconv.Itoa(pid))
		}
	}
	return taken
}

// portOwners returns the processes with a UDP socket on a port; see proc_net(5).
func portOwners(port int) (pids []int) {
	sockets := map[string]bool{}
	for _, table := range []string{"/proc/net/udp", "/proc/net/udp6"} {
		text, _ := os.ReadFile(table) // IPv6 may be off
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > 9 && strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) {
				sockets["socket:["+f[9]+"]"] = true
			}
		}
	}
	if len(sockets) == 0 {
		return nil
	}
	return procfs.Holders(func(target string) bool { return sockets[target] }, math.MaxInt)
}

// listen receives heartbeats in place of a daemon that is down, and checks their key. It
// reports whether any arrived. A daemon that starts meanwhile retries until the port is free.
func (in inspector) listen(port int, keys link.Keys, window time.Duration) (arrived bool) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{Port: port})
	if errors.Is(err, syscall.EADDRINUSE) {
		in.Findings.Add(finding.PortInUseByUnknown, in.Name, strconv.Itoa(port))
	}
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(window)) // fails only on a closed socket
	for buf := make([]byte, largestFrame); ; arrived = true {
		n, from, err := conn.ReadFromUDPAddrPort(buf)
		if err != nil {
			return arrived
		}
		if keys.Rejects(buf[:n]) {
			in.Findings.Add(finding.WrongKeyOffline, in.Name, from.Addr().Unmap().String())
		}
	}
}

// otherPorts returns, by sender, the UDP ports other than ours at which heartbeats with our
// key arrive. A raw socket gets copies, so it takes nothing from anybody.
func otherPorts(ours []int, keys link.Keys, window time.Duration) map[string]int {
	const udpHeader = 8
	var mu sync.Mutex
	var wg sync.WaitGroup
	found := map[string]int{}
	for _, network := range []string{"ip4:17", "ip6:17"} {
		conn, err := net.ListenIP(network, nil)
		if err != nil {
			continue // not root, or IPv6 is off
		}
		_ = conn.SetReadDeadline(time.Now().Add(window)) // fails only on a closed socket
		wg.Go(func() {
			defer conn.Close()
			for buf := make([]byte, 2*largestFrame); ; {
				n, _, err := conn.ReadFromIP(buf)
				if err != nil {
					return
				}
				port := int(binary.BigEndian.Uint16(buf[2:]))
				if n < udpHeader || slices.Contains(ours, port) {
					continue
				}
				if node, ok := keys.Sender(buf[udpHeader:n]); ok {
					mu.Lock()
					found[node] = port
					mu.Unlock()
				}
			}
		})
	}
	wg.Wait()
	return found
}

func (in inspector) portsDiffer(conf *hacf.Config, own int, heard map[string]int) {
	for _, node := range slices.Sorted(maps.Keys(heard)) {
		if node != in.Name && (conf.HasNode(node) || conf.HasArbiter(node)) {
			in.Findings.Add(finding.PortDiffers, node, strconv.Itoa(heard[node]), in.Name, strconv.Itoa(own))
		}
	}
}

// pathMTU finds peers that answer small packets only. Heartbeats are small, so such a
// link looks fine until the configuration has to cross it.
func (in inspector) pathMTU(ctx context.Context, peers []string) {
	const attempts, patience = 3, 500 * time.Millisecond
	narrow := make([]bool, len(peers))
	var wg sync.WaitGroup
	for i, host := range peers {
		wg.Go(func() {
			narrow[i] = echo.AskWith(ctx, host, make([]byte, largestFrame), attempts, patience) != nil
			for range 4 * attempts { // a lossy link drops small packets too
				narrow[i] = narrow[i] && echo.Ask(ctx, host, 1, patience) == nil
			}
		})
	}
	wg.Wait()
	for i, host := range peers {
		if narrow[i] {
			in.Findings.Add(finding.NarrowPath, in.Name, host, strconv.Itoa(largestFrame))
		}
	}
}
