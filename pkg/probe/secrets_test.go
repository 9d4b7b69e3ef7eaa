package probe

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/auth/secrets"
)

// says is a server that gives these answers, whatever it is asked.
func says(answers string) func(net.Conn) {
	return func(c net.Conn) {
		_, _ = io.WriteString(c, answers)
		_, _ = io.Copy(io.Discard, c)
	}
}

func TestFailureDoesNotRepeatSecrets(t *testing.T) {
	const password = `hunter"22-and-more`
	for _, s := range []Spec{
		{Kind: "pop", Login: "joe", Password: password, Addr: serve(t, says("+OK\r\n+OK\r\n-ERR not "+password+"\r\n"))},
		// The answer is cut in the middle of the password.
		{Kind: External, Shell: true, Password: password, Command: `printf '%052d%s%s' 0 hun 'ter"22-and-more'; exit 1`},
		{Kind: "http", Request: "/?token=hunter22", Addr: serve(t, says("HTTP/1.0 500 no\r\n\r\n"))},
	} {
		if err := ask(t, s).Err; err == nil || strings.Contains(err.Error(), "hunter") || !strings.Contains(err.Error(), "...") {
			t.Errorf("%s: %v", s.Kind, err)
		}
	}
}

func TestPlaceholderIsNoPassword(t *testing.T) {
	s := Spec{Kind: "pop", Login: "joe", Password: secrets.Placeholder, Addr: serve(t, says(strings.Repeat("+OK\r\n", 4)))}
	if err := ask(t, s).Err; !errors.Is(err, errNoSecret) {
		t.Error(err)
	}
}
