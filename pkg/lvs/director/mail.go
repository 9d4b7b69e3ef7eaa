package director

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/mail"
	"net/smtp"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Mail is a mail to be sent.
type Mail struct {
	To []string
	// From is "" for this machine's root, SMTP "" for its sendmail.
	From, SMTP    string
	Subject, Text string
}

// mail tells of a server, if the service wants to know in this state.
func (m *Machine) mail(r *server, what string, now time.Time) {
	a := r.of.Alert
	if len(a.To) == 0 || !a.When[m.state] {
		return
	}
	name := r.of.name
	if r.of.Name != "" {
		name += " (" + r.of.Name + ")"
	}
	text := fmt.Sprintf("Real server %s of virtual service %s %s.\n\nTime: %s\nConfiguration: %s\n", r.Addr, name, what, now.Format(time.RFC1123Z), m.cfg.File)
	if r.why != "" {
		text += "Reason: " + plain.Line(r.why) + "\n"
	}
	if r.of.Comment != "" {
		text += "Comment: " + r.of.Comment + "\n"
	}
	m.out.Mails = append(m.out.Mails, Mail{To: a.To, From: a.From, SMTP: a.SMTP, Subject: fmt.Sprintf("Real server %s %s: %s", r.Addr, what, name), Text: text})
}

// mailTime bounds the sending of a mail.
const mailTime = 30 * time.Second

// Send hands the mail over.
func (m *Mail) Send(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, mailTime)
	defer cancel()
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	from := cmp.Or(m.From, "root@"+host)
	text := fmt.Sprintf("From: %s\r\nTo: %s\r\nSubject: [%s] %s\r\nDate: %s\r\n\r\n%s", from, strings.Join(m.To, ", "), host, m.Subject,
		time.Now().Format(time.RFC1123Z), strings.ReplaceAll(m.Text, "\n", "\r\n"))
	if m.SMTP == "" {
		c := exec.CommandContext(ctx, "sendmail", append([]string{"-i", "--"}, m.To...)...)
		c.Stdin = strings.NewReader(strings.ReplaceAll(text, "\r\n", "\n"))
		if out, err := realtime.CombinedOutput(c); err != nil {
			return fmt.Errorf("sendmail: %w: %.200s (write smtp = SERVER to do without it)", err, out)
		}
		return nil
	}
	var d net.Dialer
	server := m.SMTP
	if _, _, err := net.SplitHostPort(server); err != nil {
		server = net.JoinHostPort(server, "25")
	}
	c, err := d.DialContext(ctx, "tcp", server)
	if err != nil {
		return err
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(mailTime))
	s, err := smtp.NewClient(c, host)
	if err != nil {
		return err
	}
	sender := from
	if a, err := mail.ParseAddress(from); err == nil {
		sender = a.Address
	}
	if err := s.Hello(host); err != nil {
		return err
	}
	if err := s.Mail(sender); err != nil {
		return err
	}
	for _, to := range m.To {
		if err := s.Rcpt(to); err != nil {
			return err
		}
	}
	w, err := s.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write([]byte(text)); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return s.Quit()
}
