package probe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

// askFTP logs in, and fetches a file where one is given.
func askFTP(ctx context.Context, r *run) error {
	t, err := r.text(ctx, false)
	if err != nil {
		return err
	}
	defer t.Close()
	if _, err := reply(t, 220, ""); err != nil {
		return err
	}
	if err := t.PrintfLine("USER %s", cmp.Or(r.Login, "anonymous")); err != nil {
		return err
	}
	code, text, err := t.ReadResponse(0)
	switch {
	case err != nil:
		return err
	case code == 331:
		if _, err := reply(t, 2, "PASS %s", cmp.Or(r.Password, "ldirectord@"+hostname())); err != nil {
			return fmt.Errorf("login: %w", err)
		}
	case code != 230:
		return fmt.Errorf("login: %w: %d %s", ErrAnswer, code, text)
	}
	if r.Request != "" {
		if _, err := reply(t, 2, "TYPE I"); err != nil {
			return err
		}
		text, err := reply(t, 229, "EPSV")
		if err != nil {
			return err
		}
		port, err := extendedPort(text)
		if err != nil {
			return err
		}
		data := &run{Spec: &Spec{Addr: netip.AddrPortFrom(r.Addr.Addr(), port)}}
		c, err := data.dial(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := reply(t, 1, "RETR %s", r.Request); err != nil {
			return err
		}
		b, err := io.ReadAll(io.LimitReader(c, maxAnswer))
		if err != nil {
			return err
		}
		if err := r.want.match(b, r.quote); err != nil {
			return err
		}
	}
	return t.PrintfLine("QUIT")
}

// extendedPort reads "Entering Extended Passive Mode (|||6446|)" (RFC 2428).
func extendedPort(text string) (uint16, error) {
	f := strings.Split(text, "|")
	if len(f) == 5 {
		if n, err := strconv.ParseUint(f[3], 10, 16); err == nil {
			return uint16(n), nil
		}
	}
	return 0, fmt.Errorf("EPSV: %w: %q", ErrAnswer, text)
}
