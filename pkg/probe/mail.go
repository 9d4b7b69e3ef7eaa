package probe

import (
	"context"
	"fmt"
	"net/textproto"
	"os"
	"strings"
)

// text opens the connection for a protocol of lines.
func (r *run) text(ctx context.Context, secure bool) (*textproto.Conn, error) {
	dial := r.dial
	if secure {
		dial = r.dialTLS
	}
	c, err := dial(ctx)
	if err != nil {
		return nil, err
	}
	return textproto.NewConn(c), nil
}

// reply is a question and the answer's code; an answer with another code is an error.
func reply(t *textproto.Conn, code int, format string, args ...any) (string, error) {
	if format != "" {
		if err := t.PrintfLine(format, args...); err != nil {
			return "", err
		}
	}
	_, text, err := t.ReadResponse(code)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrAnswer, err)
	}
	return text, nil
}

// hostname is how this node introduces itself.
func hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return name
}

// askSMTP is greeted and greets.
func askSMTP(ctx context.Context, r *run) error {
	t, err := r.text(ctx, false)
	if err != nil {
		return err
	}
	defer t.Close()
	if _, err := reply(t, 220, ""); err != nil {
		return err
	}
	if _, err := reply(t, 250, "HELO %s", hostname()); err != nil {
		return err
	}
	_, err = reply(t, 221, "QUIT")
	return err
}

// askNNTP is greeted, whether posting is allowed or not.
func askNNTP(ctx context.Context, r *run) error {
	t, err := r.text(ctx, false)
	if err != nil {
		return err
	}
	defer t.Close()
	if _, err = reply(t, 20, ""); err == nil {
		_ = t.PrintfLine("QUIT")
	}
	return err
}

// expect reads a line that has to begin with a word.
func expect(t *textproto.Conn, word string) error {
	line, err := t.ReadLine()
	if err != nil {
		return err
	}
	if !strings.HasPrefix(line, word) {
		return fmt.Errorf("%w: %q, not %s", ErrAnswer, line, word)
	}
	return nil
}

// askPOP is greeted, and logs in where there is a login.
func askPOP(ctx context.Context, r *run) error {
	t, err := r.text(ctx, r.Kind == "pops")
	if err != nil {
		return err
	}
	defer t.Close()
	if err := expect(t, "+OK"); err != nil {
		return err
	}
	if r.Login != "" {
		for _, line := range []string{"USER " + r.Login, "PASS " + r.Password} {
			if err := t.PrintfLine("%s", line); err != nil {
				return err
			}
			if err := expect(t, "+OK"); err != nil {
				return fmt.Errorf("%s: %w", line[:4], err)
			}
		}
	}
	return t.PrintfLine("QUIT")
}

// askIMAP is greeted, and logs in where there is a login.
func askIMAP(ctx context.Context, r *run) error {
	t, err := r.text(ctx, r.Kind == "imaps")
	if err != nil {
		return err
	}
	defer t.Close()
	if err := expect(t, "* OK"); err != nil {
		return err
	}
	if r.Login != "" {
		quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
		if err := t.PrintfLine(`a1 LOGIN "%s" "%s"`, quote(r.Login), quote(r.Password)); err != nil {
			return err
		}
		for {
			line, err := t.ReadLine()
			if err != nil {
				return err
			}
			if strings.HasPrefix(line, "a1 ") {
				if !strings.HasPrefix(line, "a1 OK") {
					return fmt.Errorf("LOGIN: %w: %q", ErrAnswer, line)
				}
				break
			}
		}
	}
	return t.PrintfLine("a2 LOGOUT")
}
