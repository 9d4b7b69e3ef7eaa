package mailer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"slices"
	"strings"
)

// tlsPort is the port on which SMTP is encrypted from the first byte.
const tlsPort = "465"

// Server is a mail server.
type Server struct {
	// Address is HOST:PORT.
	Address string
	// User is "" if no login is needed.
	User, Password string
	// Roots are the authorities that vouch for the server; nil is those of the machine.
	Roots *x509.CertPool
}

// Send hands a letter over, with TLS if the server offers it.
func (s Server) Send(ctx context.Context, l Letter) error {
	name := fullName(ctx, l.Host)
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return err
	}
	l.Host = cmp.Or(name, addressLiteral(conn)) // strict servers refuse a short name, in the greeting and in the sender
	raw := conn
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	host, port, _ := net.SplitHostPort(s.Address)
	// Without a password the mail would go out in clear text too, so any certificate
	// is better than none. Many relays have one that they signed themselves.
	config := &tls.Config{ServerName: host, RootCAs: s.Roots, InsecureSkipVerify: s.User == "" && port != tlsPort}
	if port == tlsPort {
		conn = tls.Client(conn, config)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	if err := c.Hello(l.Host); err != nil {
		return err
	}
	if offered, _ := c.Extension("STARTTLS"); offered && port != tlsPort {
		if err := c.StartTLS(config); err != nil {
			return err
		}
	}
	if err := s.logIn(c, host); err != nil {
		return err
	}
	if err := c.Mail(l.envelope()); err != nil {
		return err
	}
	for _, to := range l.To {
		if err := c.Rcpt(to); err != nil {
			return fmt.Errorf("%s: %w", to, err)
		}
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, l.text()); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the server has the mail, and another attempt would send it twice
	return nil
}

func (s Server) logIn(c *smtp.Client, host string) error {
	if s.User == "" {
		return nil
	}
	if _, encrypted := c.TLSConnectionState(); !encrypted {
		return errors.New("it does not offer STARTTLS, so the password is not sent")
	}
	if _, methods := c.Extension("AUTH"); !slices.Contains(strings.Fields(methods), "PLAIN") {
		return c.Auth(&login{s.User, s.Password})
	}
	return c.Auth(smtp.PlainAuth("", s.User, s.Password, host))
}

// login holds the answers of AUTH LOGIN, for servers that lack AUTH PLAIN.
type login []string

func (*login) Start(*smtp.ServerInfo) (string, []byte, error) { return "LOGIN", nil, nil }

func (l *login) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(*l) == 0 {
		return nil, errors.New("it asks for more than a user and a password")
	}
	answer := (*l)[0]
	*l = (*l)[1:]
	return []byte(answer), nil
}
