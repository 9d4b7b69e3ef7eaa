package probe

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
)

// askSimple sends the request, in which \n is the end of a line, closes its sending side
// and reads until a line matches.
func askSimple(ctx context.Context, r *run) error {
	c, err := r.send(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if r.want == nil {
		return nil
	}
	tcp, ok := c.Conn.(*net.TCPConn)
	if !ok {
		return r.receiveDatagram(c)
	}
	_ = tcp.CloseWrite() // fails if the server has answered and closed already
	var all []byte
	for in := bufio.NewReader(io.LimitReader(c, maxAnswer)); ; {
		line, err := in.ReadBytes('\n')
		if len(line) > 0 && r.want.Match(line) == nil {
			return nil
		}
		if all = append(all, line...); err != nil {
			return fmt.Errorf("%w: %q is in no line of %s (%w)", ErrAnswer, r.Receive, r.quote(all), err)
		}
	}
}

// send connects and sends the request.
func (r *run) send(ctx context.Context) (*conn, error) {
	c, err := r.dial(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(c, strings.ReplaceAll(r.Request, `\n`, "\n")); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (r *run) receiveDatagram(c *conn) error {
	b := make([]byte, 4096)
	n, err := c.Read(b)
	if err != nil {
		return err
	}
	return r.want.match(b[:n], r.quote)
}

// datagram checks a UDP port. Without an expression a server may stay silent, but so does
// a dead host: it then has to answer a ping.
func datagram(ctx context.Context, r *run) error {
	half := &run{Spec: new(*r.Spec), want: r.want}
	half.UDP, half.Timeout = true, r.Timeout/2
	listen := ctx
	if r.want == nil {
		var cancel context.CancelFunc
		listen, cancel = context.WithTimeout(ctx, half.Timeout)
		defer cancel()
	}
	c, err := half.send(listen)
	if err != nil {
		return err
	}
	defer c.Close()
	if err = r.receiveDatagram(c); r.want == nil && errors.Is(err, os.ErrDeadlineExceeded) {
		return ping(ctx, half)
	}
	return err
}
