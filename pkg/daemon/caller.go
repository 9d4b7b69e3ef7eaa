package daemon

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/accounts"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/access"
	"github.com/quorate/quorate/pkg/internal/visit"
)

// caller is who sits at the other end of a connection.
type caller struct {
	// known tells that the kernel has said who it is: uid and gid count. Otherwise user
	// does, whom a password has let in or for whom root asks.
	known    bool
	uid, gid uint32
	user     string
	pid      int
	prog     string
	// remote: it came over the network, with the password that has this stamp for the account login.
	remote       bool
	login, stamp string
	// console: it is the console, asking for this visit.
	console bool
	visit   visit.Visit
}

// isRoot reports whether the caller is root or the account of the daemon, on this node.
func (who caller) isRoot() bool {
	return who.known && (who.uid == 0 || who.uid == uint32(os.Getuid()))
}

// privileged reports whether the caller has the connections that are reserved for root and agents.
func (who caller) privileged() bool {
	return !who.console && (who.isRoot() || who.known && who.user == cib.Owner)
}

// account returns who the caller is for access control.
func (who caller) account() cib.Account {
	if who.isRoot() {
		return cib.Account{Name: "root"}
	}
	find := func() (*user.User, error) { return user.LookupId(strconv.Itoa(int(who.uid))) }
	if !who.known {
		find = func() (*user.User, error) { return user.Lookup(who.user) }
	}
	u, err := find()
	if err != nil {
		return cib.Account{Name: who.user}
	}
	acc := cib.AccountOf(u)
	acc.Name = who.user
	return acc
}

func (who caller) way() access.Way {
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
func (who caller) standFor(user string) (caller, error) {
	if user == "" {
		return who, nil
	}
	if !who.account().Unlimited() {
		return who, access.Refusal(fmt.Errorf("%w: %s may not ask for another account: only root and %s may", cib.ErrDenied, who.user, cib.Owner))
	}
	return caller{remote: who.remote, user: user, prog: who.prog, pid: who.pid}, nil
}

// identify returns as whom a request is answered now. It fails once the password, ticket or
// membership by which the caller came in has been revoked.
func (d *Daemon) identify(who caller, req *client.Request) (caller, error) {
	switch {
	case who.console:
		visitor := caller{console: true, prog: who.prog, pid: who.pid}
		if req.As == "" {
			return visitor, nil
		}
		v, err := visit.Verify(d.opts.StateDir, d.opts.ConfigDir, req.As, time.Now())
		if err != nil {
			return visitor, &cli.Exit{Code: cli.ExitNoPerm, Err: err}
		}
		visitor.user, visitor.visit = v.User, v
		return visitor, nil
	case who.remote && accounts.Stamp(d.opts.ConfigDir, who.login) != who.stamp, !who.remote && !d.admission.admits(&who):
		return who, cli.Exitf(cli.ExitNoPerm, "permission denied: the account %s, its password or its membership in a group is gone", who.user)
	}
	return who.standFor(req.As)
}

// authorize judges a request; document is called if roles may apply.
func (d *Daemon) authorize(who caller, req *client.Request, document func() *cib.Element) (caller, access.View, error) {
	who, err := d.identify(who, req)
	if err != nil {
		return who, access.View{}, err
	}
	view, err := access.Authorize(access.Caller{Account: who.account(), Way: who.way(), Root: who.isRoot()}, req, d.opts.Self, document)
	return who, view, err
}
