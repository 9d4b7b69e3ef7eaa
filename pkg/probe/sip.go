package probe

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/textproto"
	"strings"
)

// askSIP sends OPTIONS and wants 200 (RFC 3261, section 11).
func askSIP(ctx context.Context, r *run) error {
	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	user := cmp.Or(r.Login, "ldirectord@"+hostname())
	via, token := "TCP", rand.Text()
	if r.UDP {
		via = "UDP"
	}
	_, err = fmt.Fprintf(c, "OPTIONS sip:%[1]s SIP/2.0\r\nVia: SIP/2.0/%[2]s %[3]s;branch=z9hG4bK%[4]s;rport\r\nMax-Forwards: 70\r\nTo: <sip:%[1]s>\r\nFrom: <sip:%[1]s>;tag=%[4]s\r\n"+
		"Call-ID: %[4]s\r\nCSeq: 1 OPTIONS\r\nContact: <sip:%[1]s>\r\nAccept: application/sdp\r\nContent-Length: 0\r\n\r\n", user, via, c.LocalAddr(), token)
	if err != nil {
		return err
	}
	in := textproto.NewReader(bufio.NewReader(c))
	for {
		line, err := in.ReadLine()
		if err != nil {
			return err
		}
		head, err := in.ReadMIMEHeader()
		if err != nil {
			return fmt.Errorf("%w: %w", ErrAnswer, err)
		}
		code, ok := strings.CutPrefix(line, "SIP/2.0 ")
		if !ok || strings.HasPrefix(code, "1") || head.Get("Call-Id") != token {
			continue // provisional, or of another conversation
		}
		if !strings.HasPrefix(code, "200") {
			return fmt.Errorf("%w: OPTIONS is answered by %q", ErrAnswer, line)
		}
		return nil
	}
}
