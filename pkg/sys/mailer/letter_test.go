package mailer

import (
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"slices"
	"strings"
	"testing"
)

func TestTextStaysText(t *testing.T) {
	l := Letter{From: "a@x\rBcc: spy@x", To: []string{"-b@x", "c@x"}, Subject: strings.Repeat("Büro ", 300) + "\r\nBcc: spy@x", Body: "für a=b\n.\n"}
	args, input := l.ForSendmail(t.Context())
	m, err := mail.ReadMessage(strings.NewReader(input))
	if err != nil {
		t.Fatal(err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	if subject != l.Subject || string(body) != l.Body || m.Header.Get("To") != "-b@x, c@x" || strings.ContainsAny(input, "\rü") || strings.Contains(input, "\nBcc") {
		t.Error(input)
	}
	if !slices.Equal(args[3:], []string{"--", "-b@x", "c@x"}) {
		t.Errorf("a recipient is an option: %q", args)
	}
}
