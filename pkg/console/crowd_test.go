package console

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/auth/accounts"
)

// TestCrowd: one place takes its share of the connections and of the waiting logins, and
// others come in beside it.
func TestCrowd(t *testing.T) {
	dir := t.TempDir()
	s, err := newServer(t.Context(), dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	cert, _, err := accounts.Certificate(dir)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go s.serve(t.Context(), ln, cert)
	dial := func(from string) net.Conn {
		t.Helper()
		c, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).Dial("tcp", ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		c.SetDeadline(time.Now().Add(time.Minute))
		return c
	}
	for range perPlace {
		dial("127.0.0.2")
	}
	var late net.Error
	if _, err := dial("127.0.0.2").Read(make([]byte, 1)); err == nil || errors.As(err, &late) && late.Timeout() {
		t.Errorf("one more than its share: %v", err)
	}
	c := tls.Client(dial("127.0.0.3"), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if _, err := io.WriteString(c, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"); err != nil { // and no settings
		t.Fatal(err)
	}
	frame := make([]byte, 9) // RFC 9113: 3 bytes of length, the type, flags, stream
	if _, err := io.ReadFull(c, frame); err != nil {
		t.Fatal(err)
	}
	settings := make([]byte, frame[2])
	if _, err := io.ReadFull(c, settings); err != nil {
		t.Fatal(err)
	}
	if want := []byte{0, 3, 0, 0, 0, streams}; frame[3] != 4 || !bytes.Contains(settings, want) { // SETTINGS_MAX_CONCURRENT_STREAMS
		t.Errorf("the first frame is % x with % x, want % x in it", frame, settings, want)
	}

	login := func(from string) int {
		r := httptest.NewRequest("POST", "/login", strings.NewReader(url.Values{"user": {"joe"}, "password": {"secret"}}.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.RemoteAddr = from
		w := httptest.NewRecorder()
		s.handler().ServeHTTP(w, r)
		return w.Code
	}
	// A login that gets its turn finds that there is no daemon.
	leave := s.logins.Enter("[2001:db8::1]:1")
	for range loginsThere - 1 {
		s.logins.Enter("[2001:db8::2]:1")
	}
	if a, b := login("[2001:db8::3]:1"), login("[2001:db8:0:1::1]:1"); a != http.StatusTooManyRequests || b != http.StatusServiceUnavailable {
		t.Errorf("logins of a crowded place end with %d, elsewhere with %d", a, b)
	}
	leave()
	if code := login("[2001:db8::3]:1"); code != http.StatusServiceUnavailable {
		t.Errorf("after the crowd: %d", code)
	}
}

// TestBusy: who no longer listens does not wait for his turn, and a guest waits for other
// guests before he keeps anybody waiting.
func TestBusy(t *testing.T) {
	dir := t.TempDir()
	s, err := newServer(t.Context(), dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	const link = "x.y"
	s.links.begin(link, visitor{Visit: accounts.Visit{User: "joe", ReadOnly: true, Until: time.Now().Add(time.Hour)}, ticket: link})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.guests <- struct{}{}
	w := httptest.NewRecorder()
	s.handler().ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", "/view/"+link+"/about?id=x", nil))
	if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "busy") {
		t.Errorf("a guest behind another: %d %s", w.Code, w.Body)
	}
	s.compute <- struct{}{}
	if _, err := (&question{server: s}).document(ctx); err == nil { // the daemon is not even asked
		t.Error("two look at the configuration at once")
	}
	for range perPlace {
		s.pages.Enter("192.0.2.1:1")
	}
	w = httptest.NewRecorder()
	s.handler().ServeHTTP(w, httptest.NewRequest("GET", "/view/"+link+"/events", nil)) // from 192.0.2.1
	if !strings.Contains(w.Body.String(), "too many pages") {
		t.Errorf("one more page: %s", w.Body)
	}
}
