package probe

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func TestEndlessAnswerFailsTheCheck(t *testing.T) {
	for _, c := range []struct {
		kind         Kind
		begin, again string
	}{
		{"http", "HTTP/1.1 200 OK\r\nX: ", "x"},
		{"http", "HTTP/1.1 200 OK\r\n", "X: y\r\n"},
		{"smtp", "", "220-more\r\n"},
		{"ftp", "220 ", "x"},
		{"pop", "+OK ", "x"},
		{"imap", "* OK ", "x"},
		{"sip", "SIP/2.0 200 OK\r\n", "X: y\r\n"},
	} {
		addr := serve(t, func(conn net.Conn) {
			more := strings.Repeat(c.again, 4096)
			for _, err := io.WriteString(conn, c.begin); err == nil; {
				_, err = io.WriteString(conn, more)
			}
		})
		verdict(t, Spec{Kind: c.kind, Addr: addr, Login: "u", Password: "p", Timeout: time.Minute}, "too large")
	}
}
