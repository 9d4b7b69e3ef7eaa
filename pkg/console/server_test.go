package console

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/auth/accounts"
)

// TestServer: who comes in, without a daemon: the console answers all the same.
func TestServer(t *testing.T) {
	s, err := newServer(t.Context(), t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewTLSServer(s.handler())
	defer web.Close()
	jar, _ := cookiejar.New(nil)
	browser := web.Client()
	browser.Jar = jar
	ask := func(method, path string, form url.Values, header ...string) (*http.Response, string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, web.URL+path, strings.NewReader(form.Encode()))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for i := 0; i < len(header); i += 2 {
			r.Header.Set(header[i], header[i+1])
		}
		resp, err := browser.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		b, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp, string(b)
	}
	want := func(status int, text string, method, path string, form url.Values, header ...string) {
		t.Helper()
		if r, body := ask(method, path, form, header...); r.StatusCode != status || !strings.Contains(body, text) {
			t.Errorf("%s %s: %s: %s; want %d and %q", method, path, r.Status, body, status, text)
		}
	}
	r, body := ask("GET", "/", nil)
	if p := r.Header.Get("Content-Security-Policy"); !strings.Contains(p, "default-src 'none'") || strings.Contains(p, "unsafe") || strings.Contains(body, "<script>") || strings.Contains(body, "style=") {
		t.Errorf("the page: %s\n%s", p, body)
	}
	want(200, "<title>Quorate</title>", "GET", "/view/x.y", nil)
	for _, r := range s.routes() {
		method, path, _ := strings.Cut(r.pattern, " ")
		want(401, "log in first", method, path, nil)
		if r.guests { // nobody can tell whether the link holds
			want(503, "the cluster daemon is not running on this node", method, "/view/x.y"+path, nil)
		} else {
			want(404, "", method, "/view/x.y"+path, nil)
		}
	}
	right := url.Values{"user": {"joe"}, "password": {"secret"}}
	want(503, "the cluster daemon is not running on this node", "POST", "/login", right)
	want(403, "cross-origin", "POST", "/login", right, "Origin", "https://elsewhere.example")
	want(400, "cannot be read", "POST", "/login", url.Values{"user": {strings.Repeat("x", bodyBytes)}})
	const key = "key"
	s.sessions.begin("cookie", visitor{Visit: accounts.Visit{User: "joe", Until: time.Now().Add(time.Hour)}, ticket: "ticket", key: key})
	jar.SetCookies(r.Request.URL, []*http.Cookie{{Name: cookie(r.Request), Value: "cookie"}})
	want(200, `"only":false`, "GET", "/visitor", nil)
	want(503, "the cluster daemon is not running on this node", "GET", "/about?id=x", nil)
	want(503, "the cluster daemon is not running on this node", "POST", "/apply", url.Values{"do": {"standby"}, "node": {"a"}}, keyHeader, key)
	want(401, "log in first", "POST", "/apply", url.Values{"do": {"standby"}, "node": {"a"}}) // by the cookie alone
	want(403, "cross-origin", "POST", "/apply", url.Values{"do": {"standby"}}, "Sec-Fetch-Site", "cross-site")
	want(204, "", "POST", "/logout", nil)
	if _, open := s.sessions.find("cookie"); open {
		t.Error("the session outlasts the logout")
	}
}
