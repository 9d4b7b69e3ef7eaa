package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/accounts"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/internal/agentmeta"
	"github.com/quorate/quorate/pkg/internal/visit"
)

// serveConsole answers on the console's socket until ctx ends.
func (d *Daemon) serveConsole(ctx context.Context) {
	// Debian's heartbeat package makes the run directory with mode 750.
	if fi, err := os.Stat(d.opts.RunDir); err == nil && fi.Mode()&0o001 == 0 {
		_ = os.Chmod(d.opts.RunDir, fi.Mode()|0o001) // if it fails, the console says that it has no permission
	}
	admits := func(who *caller) bool {
		uid, _ := visit.Owner()
		return who.known && (who.uid == uint32(uid) || who.isRoot())
	}
	(&server{log: d.log, console: true, admits: admits, handle: d.serve}).serveAt(ctx, visit.Dir(d.opts.RunDir), true)
}

// login checks a password, and returns the stamp by which a later change of it is noticed.
func (d *Daemon) login(l client.Login, from string) (stamp string, err error) {
	stamp = accounts.Stamp(d.opts.ConfigDir, l.User)
	switch err := d.logins.Check(l.User, l.Password); {
	case errors.Is(err, accounts.ErrBusy):
		return "", &cli.Exit{Code: cli.ExitUnavailable, Err: err}
	case err != nil || stamp == "":
		d.log.Warn(fmt.Sprintf("%s as %.64q: %v", from, l.User, cmp.Or(err, accounts.ErrWrong)), "component", "cib")
		return "", cli.Exitf(cli.ExitNoPerm, "permission denied: %w", accounts.ErrWrong)
	}
	return stamp, nil
}

func (d *Daemon) consoleLogin(req *client.Request) *client.Response {
	var l client.Login
	if json.Unmarshal(req.Edit, &l) != nil {
		return unreadable()
	}
	stamp, err := d.login(l, "a visitor of the console")
	if err != nil {
		return refusal(err)
	}
	return d.ticket(visit.Visit{User: l.User, Stamp: stamp, Until: time.Now().Add(visit.SessionLength)})
}

func (d *Daemon) consoleLink(who caller, req *client.Request) *client.Response {
	var length time.Duration
	if json.Unmarshal(req.Edit, &length) != nil || length <= 0 || length > visit.LongestLink {
		return &client.Response{Code: cli.ExitUsage, Error: fmt.Sprintf("a link holds for up to %v", visit.LongestLink)}
	}
	return d.ticket(visit.Visit{User: who.user, Stamp: who.visit.Stamp, Until: time.Now().Add(length), ReadOnly: true})
}

func (d *Daemon) ticket(v visit.Visit) *client.Response {
	ticket, err := v.Ticket(d.opts.StateDir)
	if err != nil {
		return &client.Response{Code: cli.ExitIOErr, Error: err.Error()}
	}
	return &client.Response{Text: ticket}
}

// metadata asks an installed agent for its metadata.
func (d *Daemon) metadata(ctx context.Context, req *client.Request) *client.Response {
	var name agentmeta.Name
	if json.Unmarshal(req.Edit, &name) != nil {
		return unreadable()
	}
	a, err := d.checks.agents(&d.opts).Load(ctx, name)
	switch {
	case errors.Is(err, agentmeta.ErrMissing):
		return &client.Response{Code: cli.ExitNoSuchObject, Error: err.Error()}
	case err != nil:
		return refusal(err)
	}
	return &client.Response{XML: a.XML}
}

func unreadable() *client.Response {
	return &client.Response{Code: cli.ExitUsage, Error: "the request cannot be read"}
}
