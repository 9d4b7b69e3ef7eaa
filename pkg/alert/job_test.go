package alert

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log"
	"mime"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert/cibalert"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/health/events"
)

// awkward is an event with what an agent might print.
func awkward() Message {
	m, _ := OfEvent("web", events.Note("n1", time.Now(), "dB failed: größe\r\nBcc: x@example.org\n.\n<!channel> password=hunter2"))
	m.Node = "n1"
	return m
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("error %v, want one with %q and without the secret", err, text)
	}
}

// inbox is a session of the SMTP server, which knows one password.
type inbox struct{ letters chan string }

func (inbox) Reset()                               {}
func (inbox) Logout() error                        { return nil }
func (inbox) Mail(string, *smtp.MailOptions) error { return nil }
func (inbox) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (inbox) AuthMechanisms() []string             { return []string{sasl.Plain} }

func (inbox) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if user != "joe" || password != "s3cret" {
			return errors.New("wrong password " + password)
		}
		return nil
	}), nil
}

func (i inbox) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	i.letters <- string(text)
	return err
}

func checkLetter(t *testing.T, text string) {
	t.Helper()
	m, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	to, _ := m.Header.AddressList("To")
	if subject != awkward().Subject || len(to) != 2 || m.Header.Get("Bcc") != "" || strings.Contains(text, "hunter2") || !strings.Contains(text, "Sent by: n1") {
		t.Errorf("the mail:\n%s", text)
	}
}

func TestMail(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate
	defer web.Close()
	box := inbox{make(chan string, 1)}
	serve := func(encrypted bool) string {
		s := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return box, nil }))
		if s.AllowInsecureAuth, s.ErrorLog = true, log.New(io.Discard, "", 0); encrypted {
			s.TLSConfig = web.TLS
		}
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go s.Serve(ln)
		t.Cleanup(func() { s.Close() })
		return ln.Addr().String()
	}
	send := func(server, user, secret string) error {
		err := Job{Target: Target{Name: "m", Kind: Mail, To: "a@example.org,b@example.org", Server: server, User: user}, Secret: secret, Message: awkward()}.Run(t.Context())
		if err == nil {
			checkLetter(t, <-box.letters)
		}
		return err
	}
	clear, encrypted := serve(false), serve(true)
	if err := errors.Join(send(clear, "", NoSecret), send(encrypted, "", NoSecret)); err != nil {
		t.Error(err)
	}
	wantError(t, send(clear, "joe", "s3cret"), "STARTTLS")
	wantError(t, send(encrypted, "joe", "s3cret"), "certificate")
	roots = x509.NewCertPool()
	defer func() { roots = nil }()
	roots.AddCert(web.Certificate())
	wantError(t, send(encrypted, "joe", "s3cret2"), "wrong password")
	if err := send(encrypted, "joe", "s3cret"); err != nil {
		t.Error(err)
	}
}

func script(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSendmail(t *testing.T) {
	defer func(old string) { sendmail = old }(sendmail)
	sendmail = script(t, `[ "$*" = "-i a@example.org b@example.org" ] && cat >"$0.out"`)
	if err := (Job{Target: Target{Name: "m", Kind: Mail, To: "a@example.org,b@example.org"}, Secret: NoSecret, Message: awkward()}).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(sendmail + ".out")
	checkLetter(t, string(text))
}

func TestWebhook(t *testing.T) {
	got := make(chan Message, 2)
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m Message
		_ = json.NewDecoder(r.Body).Decode(&m) // an empty message fails below
		switch r.URL.Path {
		case "/s3cret":
			got <- m
		case "/moved/s3cret":
			http.Redirect(w, r, "/s3cret", http.StatusTemporaryRedirect)
		case "/hangs/s3cret":
			giveUp()
			<-r.Context().Done()
		default:
			http.Error(w, r.URL.Path, http.StatusForbidden)
		}
	}))
	post := func(ctx context.Context, path string) error {
		return Job{Target: Target{Name: "w", Kind: Webhook}, Secret: s.URL + path, Message: awkward()}.Run(ctx)
	}
	wantError(t, post(ctx, "/moved/s3cret"), "307")
	wantError(t, post(ctx, "/wrong/s3cret"), "403")
	wantError(t, post(ctx, "/hangs/s3cret"), "did not get through")
	if err := post(t.Context(), "/s3cret"); err != nil || len(got) != 1 {
		t.Fatalf("%d posts: %v", len(got), err)
	}
	if m := <-got; !strings.HasPrefix(m.Text, "[web] dB failed") || strings.Contains(m.Text, "<") || m.Kind != AboutEvent {
		t.Errorf("the body: %+v", m)
	}
	s.Close()
	wantError(t, post(t.Context(), "/s3cret"), "refused")
}

func TestProgram(t *testing.T) {
	path := script(t, `grep -q '"kind":"event"' && echo "first" && echo "no $QUORATE_ALERT_KIND today"; exit 3`)
	wantError(t, Job{Target: Target{Name: "p", Kind: Program, To: path}, Secret: NoSecret, Message: awkward()}.Run(t.Context()), "3: no event today")
	var programs Programs
	if err := programs.Check(t.Context(), path, "me", nil); err != nil {
		t.Error(err)
	}
	wantError(t, programs.Check(t.Context(), path+"x", "me", nil), "does not exist")
	var other *syscall.Credential
	if os.Getuid() == 0 {
		other = &syscall.Credential{Uid: 65534, Gid: 65534}
	} else if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	wantError(t, new(Programs).Check(t.Context(), path, "nobody", other), "nobody cannot execute")
}

func TestBadTargets(t *testing.T) {
	for _, bad := range []Target{
		{Kind: Mail}, {Kind: Mail, To: "-oQ@example.org"}, {Kind: Mail, To: "|cat@example.org"}, {Kind: Mail, To: "a@b\r\nBcc: c@d"}, {Kind: Mail, To: "a@b,"},
		{Kind: Mail, To: "a@b", From: "A <a@b>"}, {Kind: Mail, To: "a@b", Server: "host"}, {Kind: Mail, To: "a@b", User: "joe"},
		{Kind: Webhook}, {Kind: Program, To: "page"}, {Kind: "pigeon"},
	} {
		bad.Name = "a"
		wantError(t, bad.Check("ftp://host/s3cret"), "")
	}
}

func TestStoredTarget(t *testing.T) {
	want := Target{Name: "ops", Kind: Mail, To: "a@b", From: "c@d", Server: "mail:587", User: "joe"}
	root := cib.New("cib").WithChild(cib.New("configuration").WithChild(cib.New("alerts").WithChild(want.Element())))
	if got := Targets(root); len(got) != 1 || got[0] != want {
		t.Errorf("read back: %+v", got)
	}
	if agents, remarks := cibalert.Parse(root); len(agents)+len(remarks) > 0 {
		t.Errorf("as alert agents: %v, %v", agents, remarks)
	}
	set := secrets.Set{}.With(want.Entry("s3cret"), time.Now())
	// The entry that 0.3.0 has stored for these settings.
	if got := want.Entry("").Name; got != "01d6850b996f40ac2e52c52f4556d1928afdfb249fe7de773986864656d3b534" {
		t.Errorf("the entry is called %s", got)
	}
	if job, err := want.Job(set); job.Secret != "s3cret" {
		t.Errorf("secret %q: %v", job.Secret, err)
	}
	for i := range want.settings() {
		edited := want
		*edited.settings()[i].value += "x"
		if _, err := edited.Job(set); err == nil {
			t.Errorf("%+v gets the secret", edited)
		}
	}
}

func TestProgramThatCannotRun(t *testing.T) {
	for text, want := range map[string]string{"#!/bin/sh\r\n": "CRLF", "#!/usr/bin/env no-such\n": `interpreter "no-such"`} {
		path := script(t, "")
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		var programs Programs
		for range 2 { // the second time, its permissions are known
			wantError(t, programs.Check(t.Context(), path, "me", nil), want)
		}
		wantError(t, Job{Target: Target{Name: "p", Kind: Program, To: path}, Secret: NoSecret, Message: awkward()}.Run(t.Context()), want)
	}
}
