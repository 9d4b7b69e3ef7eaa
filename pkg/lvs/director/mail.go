package director

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/mailer"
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
	l := mailer.Letter{From: m.From, Account: "root", Host: host, To: m.To, Subject: "[" + host + "] " + m.Subject, Body: m.Text}
	if m.SMTP == "" {
		args, input := l.ForSendmail(ctx)
		c := exec.CommandContext(ctx, "sendmail", args...)
		c.Stdin = strings.NewReader(input)
		if out, err := realtime.CombinedOutput(c); err != nil {
			return fmt.Errorf("sendmail: %w: %.200s (write smtp = SERVER to do without it)", err, out)
		}
		return nil
	}
	server := mailer.Server{Address: m.SMTP}
	if _, _, err := net.SplitHostPort(m.SMTP); err != nil {
		server.Address = net.JoinHostPort(m.SMTP, "25")
	}
	return server.Send(ctx, l)
}
