package apiserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// serveConsole answers on the console's socket until ctx ends.
func (s *Server) serveConsole(ctx context.Context) {
	// Debian's heartbeat package makes the run directory with mode 750.
	if fi, err := os.Stat(s.cfg.RunDir); err == nil && fi.Mode()&0o001 == 0 {
		_ = os.Chmod(s.cfg.RunDir, fi.Mode()|0o001) // if it fails, the console says that it has no permission
	}
	admits := func(who *Caller) bool {
		uid, _ := accounts.VisitOwner()
		return who.known && (who.uid == uint32(uid) || who.isRoot())
	}
	(&listener{log: s.cfg.Log, console: true, admits: admits, handle: s.serve}).serveAt(ctx, accounts.VisitDir(s.cfg.RunDir), true)
}

// login checks a password, and returns the stamp by which a later change of it is noticed.
func (s *Server) login(l client.Login, from string) (stamp string, err error) {
	stamp = accounts.Stamp(s.cfg.ConfigDir, l.User)
	switch err := s.logins.Check(l.User, l.Password); {
	case errors.Is(err, accounts.ErrBusy):
		return "", &exitcode.Exit{Code: exitcode.Unavailable, Err: err}
	case err != nil || stamp == "":
		s.cfg.Log.Warn(fmt.Sprintf("%s as %.64q: %v", from, l.User, cmp.Or(err, accounts.ErrWrong)), "component", "cib")
		return "", exitcode.Errorf(exitcode.NoPerm, "permission denied: %w", accounts.ErrWrong)
	}
	return stamp, nil
}

func (s *Server) consoleLogin(req *client.Request) *client.Response {
	var l client.Login
	if json.Unmarshal(req.Edit, &l) != nil {
		return Unreadable()
	}
	stamp, err := s.login(l, "a visitor of the console")
	if err != nil {
		return Refusal(err)
	}
	return s.ticket(accounts.Visit{User: l.User, Stamp: stamp, Until: time.Now().Add(accounts.SessionLength)})
}

func consoleVisit(who Caller, root *cib.Element) *client.Response {
	v := who.visit
	if !v.ReadOnly && root != nil {
		acl := cib.ACLOf(root, who.Account())
		v.Rights = accounts.Rights{Change: acl.WritesAnything(), Operate: acl.Unlimited()}
	}
	return JSON(v, nil)
}

func (s *Server) consoleLink(who Caller, req *client.Request) *client.Response {
	var length time.Duration
	if json.Unmarshal(req.Edit, &length) != nil || length <= 0 || length > accounts.LongestLink {
		return &client.Response{Code: exitcode.Usage, Error: fmt.Sprintf("a link holds for up to %v", accounts.LongestLink)}
	}
	return s.ticket(accounts.Visit{User: who.User, Stamp: who.visit.Stamp, Until: time.Now().Add(length), ReadOnly: true})
}

func (s *Server) ticket(v accounts.Visit) *client.Response {
	ticket, err := v.Ticket(s.cfg.StateDir)
	if err != nil {
		return &client.Response{Code: exitcode.IOErr, Error: err.Error()}
	}
	return &client.Response{Text: ticket}
}
