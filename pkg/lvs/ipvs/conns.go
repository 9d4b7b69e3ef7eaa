package ipvs

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"
)

// Connection is one that a director keeps, or (with client port 0) what ties a
// client to its destination.
type Connection struct {
	// Protocol is TCP, UDP, SCTP, or IP for clients of a service by mark.
	Protocol string
	// Client, Virtual and Destination are its ends; the address of Virtual is the
	// mark where the service is one by mark.
	Client, Virtual, Destination netip.AddrPort
	State                        string
	// Expires is when it is forgotten unless there are packets.
	Expires time.Duration
	// Engine and EngineData are those of the persistence engine, if there is one.
	Engine, EngineData string
}

const connectionsFile = "/proc/thread-self/net/ip_vs_conn"

// Connections implements [Backend].
func (k *Kernel) Connections(context.Context) ([]Connection, error) {
	if err := Available(); err != nil {
		return nil, err
	}
	f, err := os.Open(connectionsFile)
	if err != nil {
		return nil, fmt.Errorf("reading the connections of IPVS: %w", err)
	}
	defer f.Close()
	return parseConnections(f)
}

// parseConnections reads /proc/net/ip_vs_conn.
func parseConnections(r io.Reader) (out []Connection, err error) {
	if err := eachConnection(r, func(c Connection) error { out = append(out, c); return nil }); err != nil {
		return nil, err
	}
	return out, nil
}

func eachConnection(r io.Reader, f func(Connection) error) (err error) {
	sc := bufio.NewScanner(r)
	for sc.Scan() {
		w := strings.Fields(sc.Text())
		if len(w) == 0 || w[0] == "Pro" {
			continue
		}
		bad := func(err error) error {
			return fmt.Errorf("ip_vs_conn: line %q: %w", sc.Text(), err)
		}
		if len(w) < 9 {
			return bad(fmt.Errorf("%d columns, not 9", len(w)))
		}
		c := Connection{Protocol: w[0], State: w[7]}
		for i, to := range []*netip.AddrPort{&c.Client, &c.Virtual, &c.Destination} {
			if *to, err = hexAddr(w[1+2*i], w[2+2*i]); err != nil {
				return bad(err)
			}
		}
		n, err := strconv.ParseUint(w[8], 10, 31)
		if err != nil {
			return bad(err)
		}
		c.Expires = time.Duration(n) * time.Second
		if len(w) > 10 {
			c.Engine, c.EngineData = w[9], strings.Join(w[10:], " ")
		}
		if err := f(c); err != nil {
			return err
		}
	}
	return sc.Err()
}

// hexAddr reads an address and port as the kernel prints them: IPv4 as one number.
func hexAddr(addr, port string) (netip.AddrPort, error) {
	p, err := strconv.ParseUint(port, 16, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}
	var a netip.Addr
	if b, e := hex.DecodeString(addr); e == nil && len(b) == 4 {
		a = netip.AddrFrom4([4]byte(b))
	} else if a, err = netip.ParseAddr(strings.Trim(addr, "[]")); err != nil {
		return netip.AddrPort{}, err
	}
	return netip.AddrPortFrom(a, uint16(p)), nil
}

// PrintConnections lists them as "ipvsadm -L -c" does, with the data of
// persistence engines if asked.
func PrintConnections(list []Connection, names Names, engines bool) string {
	var b strings.Builder
	head := fmt.Sprintf("%-3s %-6s %-11s %-18s %-18s %s", "pro", "expire", "state", "source", "virtual", "destination")
	if engines {
		head = fmt.Sprintf("%-79s %-16s %s", head, "pe name", "pe_data")
	}
	b.WriteString("IPVS connection entries\n" + head + "\n")
	for _, c := range list {
		p := Protocol(c.Protocol)
		virtual := names.addr(p, c.Virtual)
		if c.Protocol == "IP" && c.Virtual.Addr().Is4() {
			m := c.Virtual.Addr().As4()
			virtual = fmt.Sprint(binary.BigEndian.Uint32(m[:]))
		}
		line := fmt.Sprintf("%-3s %02d:%02d  %-11s %-18s %-18s %s", c.Protocol, int(c.Expires.Minutes()), int(c.Expires.Seconds())%60,
			c.State, names.addr(p, c.Client), virtual, names.addr(p, c.Destination))
		if engines && c.Engine != "" {
			line = fmt.Sprintf("%-79s %-16s %s", line, c.Engine, c.EngineData)
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}
