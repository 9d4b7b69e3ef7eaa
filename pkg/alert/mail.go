package alert

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/sys/mailer"
)

// sendmail is where every mail server for Linux installs that program.
var sendmail = "/usr/sbin/sendmail"

// roots are the authorities that vouch for mail servers; nil is those of the machine.
var roots *x509.CertPool

func (j Job) mail(ctx context.Context) error {
	host, err := os.Hostname() // the node's name may be another
	if err != nil {
		return err
	}
	m, t := j.Message, j.Target
	l := mailer.Letter{From: t.From, Account: "quorate", Host: host, To: t.recipients(), Subject: m.Subject,
		Body: fmt.Sprintf("%s\n\nTime: %s\nSent by: %s\n", m.Text, m.Time.Format(time.RFC3339), m.Node),
		ID:   fmt.Sprintf("%.16x", sha256.Sum256([]byte(t.Name+m.ID+m.Time.String())))}
	if t.Server == "" {
		args, input := l.ForSendmail(ctx)
		return run(ctx, j.Account, []byte(input), nil, sendmail, args...)
	}
	if err := (mailer.Server{Address: t.Server, User: t.User, Password: j.Secret, Roots: roots}).Send(ctx, l); err != nil {
		return fmt.Errorf("mail server %s: %w", t.Server, err)
	}
	return nil
}
