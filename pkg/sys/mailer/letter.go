// Package mailer writes a mail, and hands it to a server by SMTP or prepares it for sendmail.
package mailer

import (
	"cmp"
	"context"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Letter is a mail of plain text.
type Letter struct {
	// From is the sender that the user has chosen, perhaps with a name. Without one it is Account
	// at Host, and without that too sendmail chooses.
	From, Account string
	// Host is the name of this machine. Its domain is looked up if it has none.
	Host          string
	To            []string
	Subject, Body string
	// ID, if set, is the same in each attempt, so that mail programs can drop duplicates.
	ID string
}

func (l Letter) sender() string {
	if l.From == "" && l.Account != "" {
		return l.Account + "@" + l.Host
	}
	return l.From
}

// envelope is the sender's bare address.
func (l Letter) envelope() string {
	if a, err := mail.ParseAddress(l.sender()); err == nil {
		return a.Address
	}
	return l.sender()
}

// text returns the mail with CRLF. Subject and body are encoded, so that no text can become a header.
func (l Letter) text() string {
	var b strings.Builder
	header := func(name string, lines ...string) {
		for i, line := range lines {
			lines[i] = strings.Join(strings.FieldsFunc(line, unicode.IsControl), " ")
		}
		if value := strings.Join(lines, "\r\n "); value != "" {
			b.WriteString(name + ": " + value + "\r\n")
		}
	}
	header("From", l.sender())
	header("To", strings.SplitAfter(strings.Join(l.To, ","), ",")...)
	header("Subject", strings.Split(strings.ReplaceAll(mime.QEncoding.Encode("utf-8", l.Subject), "?= =?", "?=\n=?"), "\n")...)
	header("Date", time.Now().Format(time.RFC1123Z))
	if l.ID != "" {
		header("Message-ID", "<"+l.ID+"@"+l.Host+">")
	}
	b.WriteString("Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n")
	body := quotedprintable.NewWriter(&b)
	_, _ = body.Write([]byte(l.Body)) // a Builder does not fail
	_ = body.Close()
	return b.String()
}

// ForSendmail returns the arguments and the input of that program. The caller runs it,
// with its own account, environment and time limit.
func (l Letter) ForSendmail(ctx context.Context) (args []string, input string) {
	if l.Account != "" {
		l.Host = cmp.Or(fullName(ctx, l.Host), l.Host)
	}
	args = []string{"-i"}
	if l.From != "" {
		args = append(args, "-f", l.envelope())
	}
	if slices.ContainsFunc(l.To, func(to string) bool { return strings.HasPrefix(to, "-") }) {
		args = append(args, "--")
	}
	return append(args, l.To...), strings.ReplaceAll(l.text(), "\r\n", "\n")
}
