package apiserver

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Caller is who sits at the other end of a connection.
type Caller struct {
	// known tells that the kernel has said who it is: uid and gid count. Otherwise User
	// does, whom a password has let in or for whom root asks.
	known    bool
	uid, gid uint32
	User     string
	PID      int
	Program  string
	// remote: it came over the network, with the password that has this stamp for the account login.
	remote       bool
	login, stamp string
	// console: it is the console, asking for this visit.
	console bool
	visit   accounts.Visit
}

// isRoot reports whether the caller is root or the account of the daemon, on this node.
func (who Caller) isRoot() bool {
	return who.known && (who.uid == 0 || who.uid == uint32(os.Getuid()))
}

// privileged reports whether the caller has the connections that are reserved for root and agents.
func (who Caller) privileged() bool {
	return !who.console && (who.isRoot() || who.known && who.User == cib.Owner)
}

// Account returns who the caller is for access control.
func (who Caller) Account() cib.Account {
	if who.isRoot() {
		return cib.Account{Name: "root"}
	}
	find := func() (*user.User, error) { return user.LookupId(strconv.Itoa(int(who.uid))) }
	if !who.known {
		find = func() (*user.User, error) { return user.Lookup(who.User) }
	}
	u, err := find()
	if err != nil {
		return cib.Account{Name: who.User}
	}
	acc := cib.AccountOf(u)
	acc.Name = who.User
	return acc
}

func (who Caller) way() access.Way {
	switch {
	case who.remote:
		return access.Port
	case !who.console:
		return access.Socket
	case who.visit.User == "":
		return access.Anonymous
	case who.visit.ReadOnly:
		return access.Link
	}
	return access.Session
}

// standFor returns the caller as whom a request is to be answered.
func (who Caller) standFor(user string) (Caller, error) {
	if user == "" {
		return who, nil
	}
	if !who.Account().Unlimited() {
		return who, access.Refusal(fmt.Errorf("%w: %s may not ask for another account: only root and %s may", cib.ErrDenied, who.User, cib.Owner))
	}
	return Caller{remote: who.remote, User: user, Program: who.Program, PID: who.PID}, nil
}

// identify returns as whom a request is answered now. It fails once the password, ticket or
// membership by which the caller came in has been revoked.
func (s *Server) identify(who Caller, req *client.Request) (Caller, error) {
	switch {
	case who.console:
		visitor := Caller{console: true, Program: who.Program, PID: who.PID}
		if req.As == "" {
			return visitor, nil
		}
		v, err := accounts.VerifyVisit(s.cfg.StateDir, s.cfg.ConfigDir, req.As, time.Now())
		if err != nil {
			return visitor, &exitcode.Exit{Code: exitcode.NoPerm, Err: err}
		}
		visitor.User, visitor.visit = v.User, v
		return visitor, nil
	case who.remote && accounts.Stamp(s.cfg.ConfigDir, who.login) != who.stamp, !who.remote && !s.admission.admits(&who):
		return who, exitcode.Errorf(exitcode.NoPerm, "permission denied: the account %s, its password or its membership in a group is gone", who.User)
	}
	return who.standFor(req.As)
}

// authorize judges a request; document is called if roles may apply.
func (s *Server) authorize(who Caller, req *client.Request, document func() *cib.Element) (Caller, access.View, error) {
	who, err := s.identify(who, req)
	if err != nil {
		return who, access.View{}, err
	}
	view, err := access.Authorize(access.Caller{Account: who.Account(), Way: who.way(), Root: who.isRoot()}, req, s.cfg.Self, document)
	return who, view, err
}
