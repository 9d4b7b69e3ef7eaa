package console

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/crowd"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Bounds of what browsers, and strangers, can cost.
const (
	connections = 256
	perPlace    = 32 // connections, and as many live pages
	loginsThere = 4  // of one place that wait for their turn
	streams     = 16 // requests at once of a connection
	headerBytes = 16 << 10
	bodyBytes   = 16 << 10
	headerTime  = 10 * time.Second
	answerTime  = 60 * time.Second // for questions to the daemon, an edit at worst
	idleTime    = 2 * time.Minute
)

// cookie returns the name of the cookie that holds the secret of a session. Its prefix
// has browsers insist that it came over TLS from this very host; the port, which they
// ignore, tells consoles apart that are reached by ssh -L.
func cookie(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "__Host-quorate-" + port
}

// keyHeader has the second secret of a session, without which nothing is changed: the
// cookie goes to every web service with the name of this host, whatever its port.
const keyHeader = "Quorate-Key"

// server is the console. Its parts are safe for concurrent use.
type server struct {
	log             *slog.Logger
	dial            func(ticket string) (*client.Client, error)
	tmpl            *template.Template
	sessions, links *sessions
	feeds           *feeds
	// compute lets one look at the whole configuration happen at a time, guests one
	// question of those who come by a link.
	compute, guests chan struct{}
	// pages and logins are the live pages and the logins that wait.
	pages, logins *crowd.Crowd
}

func newServer(ctx context.Context, runDir string, log *slog.Logger) (*server, error) {
	t, err := templates()
	if err != nil {
		return nil, err
	}
	dial := func(ticket string) (*client.Client, error) {
		c, err := client.Dial(accounts.VisitDir(runDir))
		if err == nil {
			c.As = ticket
		}
		return c, err
	}
	return &server{log: log, dial: dial, tmpl: t, links: &sessions{open: map[string]visitor{}},
		sessions: &sessions{open: map[string]visitor{}}, feeds: &feeds{ctx: ctx, dial: dial, tmpl: t, open: map[string]*feed{}},
		compute: make(chan struct{}, 1), guests: make(chan struct{}, 1), pages: crowd.New(connections*streams, perPlace), logins: crowd.New(connections, loginsThere)}, nil
}

// route is a page or action that needs a visitor. The daemon judges what that visitor may see
// and do. Those for guests are below /view/LINK/ too.
type route struct {
	pattern string
	guests  bool
	serve   handler
}

func (s *server) routes() []route {
	list := []route{
		{"GET /visitor", true, s.who},
		{"GET /events", true, s.events},
		{"POST /plan", false, asHTML(s, "plan", preview)},
		{"POST /apply", false, s.applyAndFollow},
		{"POST /link", false, asJSON(s, makeLink)},
		{"POST /revoke", false, asJSON(s, revokeLink)},
	}
	for name, v := range views {
		list = append(list, route{"GET /" + name, v.audience == linksToo, asHTML(s, name, v.show)})
	}
	return list
}

// handler returns everything that is served.
func (s *server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /console.css", files("text/css", "console.css", "*.view.css"))
	mux.HandleFunc("GET /icon.svg", files("image/svg+xml", "icon.svg"))
	for _, name := range []string{"console.js", "morph.js"} {
		mux.HandleFunc("GET /"+name, files("text/javascript", name))
	}
	for _, base := range []string{"/", "/view/{link}/"} {
		mux.HandleFunc("GET "+base+"{$}", files("text/html", "index.html"))
	}
	for _, r := range s.routes() {
		mux.HandleFunc(r.pattern, s.visit(r.serve))
		if r.guests {
			mux.HandleFunc(strings.Replace(r.pattern, "/", "/view/{link}/", 1), s.visit(r.serve))
		}
	}
	mux.HandleFunc("GET /view/{link}", func(w http.ResponseWriter, r *http.Request) { // mail programs drop the last slash
		http.Redirect(w, r, r.URL.Path+"/", http.StatusSeeOther)
	})
	mux.HandleFunc("POST /login", s.login)
	mux.HandleFunc("POST /logout", s.logout)
	same := http.NewCrossOriginProtection()
	return same.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		r.Body = http.MaxBytesReader(w, r.Body, bodyBytes)
		if err := r.ParseForm(); err != nil {
			http.Error(w, "the request cannot be read", http.StatusBadRequest)
			return
		}
		// What is asked is read: how long the answer takes is no matter of the reader's pace.
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
		mux.ServeHTTP(w, r)
	}))
}

// serve answers on a listener until ctx ends.
func (s *server) serve(ctx context.Context, ln net.Listener, cert tls.Certificate) error {
	h := &http.Server{Handler: s.handler(), TLSConfig: &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS13},
		ReadHeaderTimeout: headerTime, ReadTimeout: headerTime, WriteTimeout: answerTime, IdleTimeout: idleTime, MaxHeaderBytes: headerBytes,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: streams},
		ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), BaseContext: func(net.Listener) context.Context { return ctx }}
	stop := context.AfterFunc(ctx, func() { h.Close() })
	defer stop()
	if err := h.ServeTLS(crowd.New(connections, perPlace).Listener(ln), "", ""); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// files serves the assets that match the patterns, one after the other.
func files(kind string, patterns ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", kind+"; charset=utf-8")
		for _, pattern := range patterns {
			names, _ := fs.Glob(assets, "assets/"+pattern) // embedded files cannot fail to be read
			for _, name := range names {
				b, _ := assets.ReadFile(name)
				w.Write(b)
			}
		}
	}
}

// errUnknownVisitor is the error of a request without a session or link that holds.
var errUnknownVisitor = errors.New("log in first")

// visitorOf returns who asks, by link or session.
func (s *server) visitorOf(r *http.Request) (v visitor, err error) {
	known := false
	if link := r.PathValue("link"); link != "" {
		if v, known = s.links.find(link); !known {
			if v, err = s.verify(r.Context(), link); denied(err) || err == nil && !v.ReadOnly {
				return v, errUnknownVisitor
			} else if err == nil {
				s.links.begin(link, v)
			}
			return v, err
		}
	} else if c, err := r.Cookie(cookie(r)); err == nil {
		v, known = s.sessions.find(c.Value)
	}
	if !known || r.Method == http.MethodPost && subtle.ConstantTimeCompare([]byte(r.Header.Get(keyHeader)), []byte(v.key)) != 1 {
		return v, errUnknownVisitor
	}
	return s.renew(r.Context(), v)
}

// visit lets those in who may look.
func (s *server) visit(f handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := s.visitorOf(r)
		switch {
		case err == nil:
			f(w, r, v)
		case !errors.Is(err, errUnknownVisitor):
			refuse(w, err)
		case r.PathValue("link") != "":
			http.Error(w, errLink.Error(), http.StatusUnauthorized)
		default:
			http.Error(w, err.Error(), http.StatusUnauthorized)
		}
	}
}

// refuse answers with a sentence and the status that fits its error.
func refuse(w http.ResponseWriter, err error) {
	code := http.StatusUnprocessableEntity
	var x *exitcode.Exit
	errors.As(err, &x)
	switch {
	case errors.Is(err, cib.ErrMoved), x != nil && x.Code == cib.ExitCode(cib.ErrMoved):
		code = http.StatusConflict
	case denied(err):
		code = http.StatusForbidden
	case x != nil && (x.Code == exitcode.Disconnect || x.Code == exitcode.Timeout || x.Code == exitcode.Quorum):
		code = http.StatusServiceUnavailable
	}
	http.Error(w, strings.TrimSpace(err.Error()), code)
}

// denied tells whether an account may not do or see something.
func denied(err error) bool {
	var x *exitcode.Exit
	return errors.Is(err, cib.ErrDenied) || errors.As(err, &x) && (x.Code == cib.ExitCode(cib.ErrDenied) || x.Code == exitcode.NoPerm)
}

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v)
}

// who tells a browser whom it stands for.
func (s *server) who(w http.ResponseWriter, _ *http.Request, v visitor) {
	answer(w, map[string]any{"user": v.User, "only": v.ReadOnly, "until": when(v.Until), "rights": v.Rights})
}

// signIn has the daemon check a password.
func (s *server) signIn(r *http.Request, login client.Login) (visitor, error) {
	leave := s.logins.Enter(r.RemoteAddr)
	if leave == nil {
		return visitor{}, &exitcode.Exit{Code: exitcode.Unavailable, Err: accounts.ErrBusy}
	}
	defer leave()
	c, err := s.dial("")
	if err != nil {
		return visitor{}, err
	}
	defer c.Close()
	// A guesser who hangs up keeps the place until the daemon is done with the guess.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), askTime)
	defer cancel()
	answer, err := ask(ctx, c, access.VerbLogin, login)
	if err != nil {
		return visitor{}, err
	}
	return s.verify(ctx, answer.Text)
}

func (s *server) login(w http.ResponseWriter, r *http.Request) {
	user := r.PostFormValue("user")
	v, err := s.signIn(r, client.Login{User: user, Password: r.PostFormValue("password")})
	switch {
	case exitcode.Of(err) == exitcode.Unavailable:
		http.Error(w, err.Error(), http.StatusTooManyRequests)
		return
	case denied(err):
		s.log.Warn(fmt.Sprintf("login from %s as %.64q: %v", r.RemoteAddr, user, err))
		http.Error(w, accounts.ErrWrong.Error(), http.StatusForbidden)
		return
	case err != nil:
		refuse(w, err)
		return
	}
	key, secret := rand.Text(), rand.Text()
	v.key = key
	s.sessions.begin(secret, v)
	http.SetCookie(w, &http.Cookie{Name: cookie(r), Value: secret, Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode, MaxAge: int(accounts.SessionLength / time.Second)})
	s.log.Info(fmt.Sprintf("%s has logged in from %s", user, r.RemoteAddr))
	answer(w, key)
}

func (s *server) logout(w http.ResponseWriter, r *http.Request) {
	if c, err := r.Cookie(cookie(r)); err == nil {
		s.sessions.end(c.Value)
	}
	http.SetCookie(w, &http.Cookie{Name: cookie(r), Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode, MaxAge: -1})
	w.WriteHeader(http.StatusNoContent)
}
