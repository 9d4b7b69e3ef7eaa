package alert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/smtp"
	"slices"
	"strings"
	"time"
)

// sendmail is where every mail server for Linux installs that program.
var sendmail = "/usr/sbin/sendmail"

// roots are the authorities that vouch for mail servers; nil is those of the machine.
var roots *x509.CertPool

// tlsPort is the port on which SMTP is encrypted from the first byte.
const tlsPort = "465"

func (j Job) sender() string { return cmp.Or(j.Target.From, "quorate@"+j.Message.Node) }

// letter returns the mail. Subject and body are encoded, so that no text can become a header.
func (j Job) letter() []byte {
	m := j.Message
	var b bytes.Buffer
	for _, h := range [][2]string{
		{"From", j.sender()}, {"To", strings.Join(j.Target.recipients(), ",\r\n ")},
		{"Subject", strings.ReplaceAll(mime.QEncoding.Encode("utf-8", m.Subject), "?= =?", "?=\r\n =?")},
		{"Date", time.Now().Format(time.RFC1123Z)},
		{"Message-ID", fmt.Sprintf("<%.16x@%s>", sha256.Sum256([]byte(j.Target.Name+m.ID+m.Time.String())), m.Node)},
		{"Auto-Submitted", "auto-generated"}, {"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"}, {"Content-Transfer-Encoding", "quoted-printable"},
	} {
		b.WriteString(h[0] + ": " + h[1] + "\r\n")
	}
	b.WriteString("\r\n")
	body := quotedprintable.NewWriter(&b)
	fmt.Fprintf(body, "%s\n\nTime: %s\nSent by: %s\n", m.Text, m.Time.Format(time.RFC3339), m.Node)
	body.Close()
	return b.Bytes()
}

func (j Job) mail(ctx context.Context) error {
	if j.Target.Server != "" {
		if err := j.submit(ctx); err != nil {
			return fmt.Errorf("mail server %s: %w", j.Target.Server, err)
		}
		return nil
	}
	args := []string{"-i"}
	if j.Target.From != "" {
		args = append(args, "-f", j.Target.From)
	}
	return run(ctx, j.Account, bytes.ReplaceAll(j.letter(), []byte("\r\n"), []byte("\n")), nil, sendmail, append(args, j.Target.recipients()...)...)
}

func (j Job) submit(ctx context.Context) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", j.Target.Server)
	if err != nil {
		return err
	}
	raw := conn
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	host, port, _ := net.SplitHostPort(j.Target.Server)
	// Without a password the mail would go out in clear text too, so any certificate
	// is better than none. Many relays have one that they signed themselves.
	config := &tls.Config{ServerName: host, RootCAs: roots, InsecureSkipVerify: j.Target.User == "" && port != tlsPort}
	if port == tlsPort {
		conn = tls.Client(conn, config)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	if err := c.Hello(j.Message.Node); err != nil {
		return err
	}
	if offered, _ := c.Extension("STARTTLS"); offered && port != tlsPort {
		if err := c.StartTLS(config); err != nil {
			return err
		}
	}
	if err := j.logIn(c, host); err != nil {
		return err
	}
	if err := c.Mail(j.sender()); err != nil {
		return err
	}
	for _, to := range j.Target.recipients() {
		if err := c.Rcpt(to); err != nil {
			return fmt.Errorf("%s: %w", to, err)
		}
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(j.letter()); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the server has the mail, and another attempt would send it twice
	return nil
}

func (j Job) logIn(c *smtp.Client, host string) error {
	if j.Target.User == "" {
		return nil
	}
	if _, encrypted := c.TLSConnectionState(); !encrypted {
		return errors.New("it does not offer STARTTLS, so the password is not sent")
	}
	if _, methods := c.Extension("AUTH"); !slices.Contains(strings.Fields(methods), "PLAIN") {
		return c.Auth(&login{j.Target.User, j.Secret})
	}
	return c.Auth(smtp.PlainAuth("", j.Target.User, j.Secret, host))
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
