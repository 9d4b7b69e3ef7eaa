package probe

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// askDNS looks up the address of a name, or the name of an address. Any answer will
// do without an expression; with one, an address or name has to match it. Without a
// request the server only has to answer a question for the root.
func askDNS(ctx context.Context, r *run) error {
	name, kind := r.Request, dnsmessage.TypeA
	if a, err := netip.ParseAddr(name); err == nil {
		name, kind = reverseName(a), dnsmessage.TypePTR
	} else if r.Addr.Addr().Is6() && r.want != nil && strings.Contains(r.Receive, ":") {
		kind = dnsmessage.TypeAAAA
	}
	if name == "" {
		kind = dnsmessage.TypeNS
	}
	full, err := dnsmessage.NewName(strings.TrimSuffix(name, ".") + ".")
	if err != nil {
		return fmt.Errorf("request %q: %w", r.Request, err)
	}
	id := uint16(rand.Uint32())
	q := dnsmessage.Message{Header: dnsmessage.Header{ID: id, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: full, Type: kind, Class: dnsmessage.ClassINET}}}
	packet, err := q.Pack()
	if err != nil {
		return fmt.Errorf("request %q: %w", r.Request, err)
	}
	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	answer, err := exchangeDNS(c, r.UDP, packet, id)
	if err != nil {
		return err
	}
	if name == "" {
		return nil
	}
	if answer.RCode != dnsmessage.RCodeSuccess {
		return fmt.Errorf("%w: %s: %s", ErrAnswer, r.Request, answer.RCode)
	}
	var found []string
	for _, a := range answer.Answers {
		switch b := a.Body.(type) {
		case *dnsmessage.AResource:
			found = append(found, netip.AddrFrom4(b.A).String())
		case *dnsmessage.AAAAResource:
			found = append(found, netip.AddrFrom16(b.AAAA).String())
		case *dnsmessage.PTRResource:
			found = append(found, strings.TrimSuffix(b.PTR.String(), "."))
		}
	}
	if len(found) == 0 {
		return fmt.Errorf("%w: there is no address or name for %s", ErrAnswer, r.Request)
	}
	for _, f := range found {
		if r.want.Match([]byte(f)) == nil {
			return nil
		}
	}
	return r.want.match([]byte(strings.Join(found, " ")), r.quote)
}

// exchangeDNS sends a question and returns the answer to it.
func exchangeDNS(c io.ReadWriter, udp bool, packet []byte, id uint16) (*dnsmessage.Message, error) {
	if !udp {
		packet = append(binary.BigEndian.AppendUint16(nil, uint16(len(packet))), packet...)
	}
	if _, err := c.Write(packet); err != nil {
		return nil, err
	}
	buf := make([]byte, 1<<16)
	for {
		b := buf
		if udp {
			n, err := c.Read(b)
			if err != nil {
				return nil, err
			}
			b = b[:n]
		} else {
			if _, err := io.ReadFull(c, b[:2]); err != nil {
				return nil, err
			}
			b = b[:binary.BigEndian.Uint16(b)]
			if _, err := io.ReadFull(c, b); err != nil {
				return nil, err
			}
		}
		var m dnsmessage.Message
		if err := m.Unpack(b); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrAnswer, err)
		}
		if m.Response && m.ID == id {
			return &m, nil
		}
	}
}

// reverseName is the name under which an address is looked up.
func reverseName(a netip.Addr) string {
	const hex = "0123456789abcdef"
	var b strings.Builder
	bytes := a.AsSlice()
	for i := len(bytes) - 1; i >= 0; i-- {
		if a.Is4() {
			fmt.Fprintf(&b, "%d.", bytes[i])
		} else {
			b.Write([]byte{hex[bytes[i]&15], '.', hex[bytes[i]>>4], '.'})
		}
	}
	if a.Is4() {
		return b.String() + "in-addr.arpa"
	}
	return b.String() + "ip6.arpa"
}
