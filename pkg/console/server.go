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
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/netutil"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/accounts"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/agentmeta"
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
	confDir, stateDir string
	log               *slog.Logger
	dial              func(user string) (*client.Client, error)
	tmpl              *template.Template
	gate              *accounts.Gate
	sessions          *sessions
	feeds             *feeds
	catalog           agentmeta.Catalog
	// compute lets one look at the whole configuration happen at a time, guests one
	// question of those who come by a link.
	compute, guests chan struct{}
	// pages and logins are the live pages and the logins that wait.
	pages, logins *crowd
}

func newServer(ctx context.Context, confDir, stateDir, runDir string, log *slog.Logger) (*server, error) {
	t, err := templates()
	if err != nil {
		return nil, err
	}
	dial := func(user string) (*client.Client, error) {
		c, err := client.Dial(runDir)
		if err == nil {
			c.As = user
		}
		return c, err
	}
	return &server{confDir: confDir, stateDir: stateDir, log: log, dial: dial, tmpl: t, gate: &accounts.Gate{Dir: confDir},
		sessions: &sessions{open: map[string]visitor{}}, feeds: &feeds{ctx: ctx, dial: dial, tmpl: t, open: map[string]*feed{}},
		compute: make(chan struct{}, 1), guests: make(chan struct{}, 1), pages: newCrowd(perPlace), logins: newCrowd(loginsThere)}, nil
}

// handler returns everything that is served. What shows something is there twice: for
// sessions, and below /view/LINK/ for those who may only look.
func (s *server) handler() http.Handler {
	mux := http.NewServeMux()
	for name, kind := range map[string]string{"console.css": "text/css", "console.js": "text/javascript", "icon.svg": "image/svg+xml"} {
		mux.HandleFunc("GET /"+name, file(name, kind+"; charset=utf-8"))
	}
	for _, base := range []string{"/", "/view/{link}/"} {
		mux.HandleFunc("GET "+base+"{$}", file("index.html", "text/html; charset=utf-8"))
		mux.HandleFunc("GET "+base+"visitor", s.visit(s.who))
		mux.HandleFunc("GET "+base+"events", s.visit(s.events))
		mux.HandleFunc("GET "+base+"about", s.visit(answers(s.look(resourceAnswer))))
		mux.HandleFunc("GET "+base+"node", s.visit(answers(s.look(nodeAnswer))))
		mux.HandleFunc("GET "+base+"options", s.visit(answers(s.look(optionsAnswer))))
		mux.HandleFunc("GET "+base+"log", s.visit(answers(s.changes)))
		mux.HandleFunc("GET "+base+"diff", s.visit(answers(s.diff)))
		mux.HandleFunc("GET "+base+"timeline", s.visit(answers(s.timeline)))
		mux.HandleFunc("GET "+base+"constraints", s.visit(answers(s.look(constraintsAnswer))))
	}
	mux.HandleFunc("GET /agents", s.visit(answers(s.agents)))
	mux.HandleFunc("GET /form", s.visit(answers(s.form)))
	mux.HandleFunc("GET /view/{link}", func(w http.ResponseWriter, r *http.Request) { // mail programs drop the last slash
		http.Redirect(w, r, r.URL.Path+"/", http.StatusSeeOther)
	})
	mux.HandleFunc("POST /login", s.login)
	mux.HandleFunc("POST /logout", s.logout)
	mux.HandleFunc("POST /plan", s.visit(answers(s.plan)))
	mux.HandleFunc("POST /apply", s.visit(answers(s.apply)))
	mux.HandleFunc("POST /link", s.visit(answers(s.link)))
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
	if err := h.ServeTLS(netutil.LimitListener(&listener{ln, newCrowd(perPlace)}, connections), "", ""); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func file(name, kind string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		b, err := assets.ReadFile("assets/" + name)
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		w.Header().Set("Content-Type", kind)
		w.Write(b)
	}
}

// visitorOf returns who asks, by link or session.
func (s *server) visitorOf(r *http.Request) (v visitor, ok bool) {
	if link := r.PathValue("link"); link != "" {
		var err error
		v, err = readLink(s.stateDir, link)
		return v, err == nil && v.holds(s.confDir, time.Now())
	}
	if c, err := r.Cookie(cookie(r)); err == nil {
		v, ok = s.sessions.find(c.Value)
	}
	if r.Method == http.MethodPost && subtle.ConstantTimeCompare([]byte(r.Header.Get(keyHeader)), []byte(v.key)) != 1 {
		return v, false
	}
	return v, ok && v.holds(s.confDir, time.Now())
}

// visit lets those in who may look.
func (s *server) visit(f func(http.ResponseWriter, *http.Request, visitor)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, ok := s.visitorOf(r)
		switch {
		case ok:
			f(w, r, v)
		case r.PathValue("link") != "":
			http.Error(w, errLink.Error(), http.StatusUnauthorized)
		default:
			http.Error(w, "log in first", http.StatusUnauthorized)
		}
	}
}

// answers has errors told to the browser.
func answers(f func(http.ResponseWriter, *http.Request, visitor) error) func(http.ResponseWriter, *http.Request, visitor) {
	return func(w http.ResponseWriter, r *http.Request, v visitor) {
		if err := f(w, r, v); err != nil {
			refuse(w, err)
		}
	}
}

// refuse answers with a sentence and the status that fits its error.
func refuse(w http.ResponseWriter, err error) {
	code := http.StatusUnprocessableEntity
	var x *cli.Exit
	errors.As(err, &x)
	switch {
	case errors.Is(err, cib.ErrMoved), x != nil && x.Code == cib.ExitCode(cib.ErrMoved):
		code = http.StatusConflict
	case denied(err):
		code = http.StatusForbidden
	case x != nil && (x.Code == cli.ExitDisconnect || x.Code == cli.ExitTimeout || x.Code == cli.ExitQuorum):
		code = http.StatusServiceUnavailable
	}
	http.Error(w, strings.TrimSpace(err.Error()), code)
}

// denied tells whether an account may not do or see something.
func denied(err error) bool {
	var x *cli.Exit
	return errors.Is(err, cib.ErrDenied) || errors.As(err, &x) && (x.Code == cib.ExitCode(cib.ErrDenied) || x.Code == cli.ExitNoPerm)
}

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v)
}

// who tells a browser whom it stands for.
func (s *server) who(w http.ResponseWriter, _ *http.Request, v visitor) {
	answer(w, map[string]any{"user": v.user, "only": v.only, "until": v.until})
}

func (s *server) login(w http.ResponseWriter, r *http.Request) {
	user := r.PostFormValue("user")
	err := accounts.ErrBusy
	if leave := s.logins.enter(r.RemoteAddr); leave != nil {
		defer leave()
		err = s.gate.Check(user, r.PostFormValue("password"))
	}
	stamp := accounts.Stamp(s.confDir, user)
	if err == nil && stamp == "" { // removed this very moment
		err = accounts.ErrWrong
	}
	switch {
	case errors.Is(err, accounts.ErrBusy):
		http.Error(w, err.Error(), http.StatusTooManyRequests)
		return
	case err != nil:
		s.log.Warn(fmt.Sprintf("login from %s as %q: %v", r.RemoteAddr, user, err))
		http.Error(w, accounts.ErrWrong.Error(), http.StatusForbidden)
		return
	}
	key := rand.Text()
	secret := s.sessions.begin(visitor{user: user, until: time.Now().Add(sessionEnds), stamp: stamp, key: key})
	http.SetCookie(w, &http.Cookie{Name: cookie(r), Value: secret, Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode, MaxAge: int(sessionEnds / time.Second)})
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
