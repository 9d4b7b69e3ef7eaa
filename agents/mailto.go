package agents

import (
	"context"
	"fmt"
	"mime"
	"os"
	"os/exec"
	"strings"
	"time"
	"unicode"

	"github.com/quorate/quorate/pkg/sys/mailer"
)

// How long an operation waits for the mailer. It may hang just when the node has lost its
// network, and the stops that follow this one then have only seconds.
const (
	mailAtStart = 8 * time.Second
	mailAtStop  = 500 * time.Millisecond
)

// newMailTo makes the agent that sends a mail when a group comes or goes.
func newMailTo() *standard {
	start, stop, monitor := stateActions("MailTo")
	tell := func(what string, patience time.Duration, f action) action {
		return func(ctx context.Context, c *request) error {
			if err := f(ctx, c); err != nil {
				return err
			}
			// Services do not stay down because a mail was not taken. A slow mailer is left to finish by itself.
			sent := make(chan error, 1)
			go func() { sent <- sendMail(context.WithoutCancel(ctx), c, what) }()
			select {
			case err := <-sent:
				if err != nil {
					c.info("no mail was sent: %v", err)
				}
			case <-time.After(min(patience, c.opTimeout(2*patience)/2)):
				c.info("the mail has not been accepted yet")
			}
			return nil
		}
	}
	return &standard{
		separate: true,
		meta: metaData{
			name: "MailTo", shortdesc: "Notifies recipients by mail of a takeover",
			longdesc: "Sends a mail when it is started and one when it is stopped. Put at the end of a group it tells that the group has come up on this node. A mail that cannot be sent is told in the log and is no failure.",
			params: []metaParam{
				{name: "email", typ: "string", required: true, shortdesc: "Mail addresses of the recipients", longdesc: "Mail addresses of the recipients, separated by blanks."},
				{name: "subject", typ: "string", def: "Resource Group", shortdesc: "Beginning of the subject"},
			},
			actions: usualActions("10s", "10s", "10s", "10s", metaAction{name: "status", timeout: "10s", interval: "10s", depth: "0"}),
		},
		args: []string{"email", "subject"},
		check: func(c *request) error {
			for _, a := range strings.Fields(c.str("email")) {
				if strings.HasPrefix(a, "-") || strings.ContainsAny(a, "\r\n") {
					return badSpec("email=%q is not a mail address", a)
				}
			}
			return nil
		},
		actions: map[string]action{
			"start": tell("Takeover in progress at", mailAtStart, start),
			"stop": func(ctx context.Context, c *request) error {
				return stopMail(ctx, c, tell("Migrating resource away at", mailAtStop, stop), stop)
			},
			"monitor": monitor,
		},
	}
}

// stopMail tells only the stop of what was started.
func stopMail(ctx context.Context, c *request, telling, plain action) error {
	if _, on, err := readState(stateFileIn(c, "MailTo")); err != nil || !on {
		return plain(ctx, c)
	}
	return telling(ctx, c)
}

// localMail is where this node's mail server is expected.
var localMail = "localhost:25"

// sendMail hands a mail to the programs mail or sendmail, or else to the mail
// server of this node.
func sendMail(ctx context.Context, c *request, what string) error {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	to := strings.Fields(c.str("email"))
	subject := fmt.Sprintf("%s %s %s from %s", c.str("subject"), what, time.Now().Format("Mon Jan _2 15:04:05 MST 2006"), host)
	subject = strings.Join(strings.FieldsFunc(subject, unicode.IsControl), " ")
	body := fmt.Sprintf("%s.\n\nResource: %s\nNode: %s\n", subject, c.Instance, host)
	if _, err := exec.LookPath("mail"); err == nil {
		_, err = c.invoke(ctx, invocation{args: append([]string{"mail", "-s", mime.QEncoding.Encode("utf-8", subject)}, to...), input: body})
		return err
	}
	l := mailer.Letter{Host: host, To: to, Subject: subject, Body: body}
	if _, err := exec.LookPath("sendmail"); err == nil {
		args, input := l.ForSendmail(ctx)
		_, err = c.invoke(ctx, invocation{args: append([]string{"sendmail"}, args...), input: input})
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, mailAtStart)
	defer cancel()
	l.Account = "root"
	if err := (mailer.Server{Address: localMail}).Send(ctx, l); err != nil {
		return fmt.Errorf("neither mail nor sendmail is installed, and: %w", err)
	}
	return nil
}
