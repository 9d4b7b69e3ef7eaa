package mailer

import (
	"context"
	"net"
	"strings"
	"time"
)

// lookupTime bounds the search for the full name: a mail may be about the network that the name server is in.
const lookupTime = 2 * time.Second

// fullName returns a host's name with its domain, as "hostname -f" does, or "" if it has none.
func fullName(ctx context.Context, host string) string {
	if !strings.Contains(host, ".") {
		ctx, cancel := context.WithTimeout(ctx, lookupTime)
		defer cancel()
		host, _ = net.DefaultResolver.LookupCNAME(ctx, host) // it reads /etc/hosts too
	}
	if host = strings.TrimSuffix(host, "."); !strings.Contains(host, ".") || strings.HasPrefix(host, "localhost.") {
		return ""
	}
	return host
}

// addressLiteral is what RFC 5321 has a machine without a full name call itself.
func addressLiteral(conn net.Conn) string {
	ip := conn.LocalAddr().(*net.TCPAddr).IP
	if ip.To4() == nil {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}
