package crm

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// change makes all changes that were asked for of one ticket, as one.
func (f *ticketFlags) change(ctx context.Context, state *cib.Element) error {
	set := cib.New("ticket_state", "id", f.id)
	for _, a := range f.set {
		set = set.WithAttr(a.Name, a.Value)
	}
	switch v, touched := set.Lookup(granted); {
	case f.force:
	case ticketIsTrue(v):
		f.t.Printf("%s\n", f.unknowable())
		return exitcode.Errorf(exitcode.Privileges, "Ticket modification not allowed")
	case touched, slices.Contains(f.remove, granted):
		f.t.Printf("%s\n", f.loss())
		return exitcode.Errorf(exitcode.Privileges, "Ticket modification not allowed")
	}
	if ticketIsTrue(set.Get(granted)) && !ticketIsTrue(state.Get(granted)) {
		set = set.WithAttr(lastGranted, strconv.FormatInt(time.Now().Unix(), 10))
	}
	if slices.ContainsFunc(f.remove, func(name string) bool { _, has := state.Lookup(name); return has }) {
		for _, name := range f.remove {
			state = state.WithoutAttr(name)
		}
		for _, a := range set.Attrs {
			state = state.WithAttr(a.Name, a.Value)
		}
		return f.edit(ctx, cib.Op{Verb: cib.VerbReplace, Scope: "status", XML: state})
	}
	if len(f.set) == 0 {
		return nil
	}
	return f.edit(ctx, cib.Op{Verb: cib.VerbModify, Scope: "status", AllowCreate: true,
		XML: cib.New("status").WithChild(cib.New("tickets").WithChild(set))})
}

// cleanup forgets the state of a ticket.
func (f *ticketFlags) cleanup(ctx context.Context, root, state *cib.Element) error {
	switch {
	case state == nil && !f.force && len(f.depending(root)) == 0:
		return exitcode.Errorf(exitcode.NoSuchObject, "No such ticket '%s'", f.id)
	case state == nil:
		return nil
	case ticketIsTrue(state.Get(granted)) && !f.force:
		f.t.Printf("%s\n", f.loss())
		return &exitcode.Exit{Code: exitcode.Privileges}
	}
	if err := f.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "status", XML: cib.New("ticket_state", "id", f.id)}); err != nil {
		return err
	}
	f.t.Printf("Cleaned up %s\n", f.id)
	return nil
}

func (f *ticketFlags) edit(ctx context.Context, op cib.Op) error {
	if err := source.Edit(ctx, f.env, op); err != nil {
		return &exitcode.Exit{Code: source.ExitCode(err), Err: err}
	}
	return nil
}

// unknowable tells why a grant needs --force.
func (f *ticketFlags) unknowable() string {
	return fmt.Sprintf(`This command cannot help you verify whether '%[1]s' has been already granted elsewhere.
If you really want to grant '%[1]s' to this site now, and you know what you are doing,
please specify --force.`, f.id)
}

// loss tells why a revocation needs --force.
func (f *ticketFlags) loss() string {
	return fmt.Sprintf(`Revoking '%[1]s' can trigger the specified 'loss-policy'(s) relating to '%[1]s'.

You can check that with:
crm_ticket --ticket %[1]s --constraints

Otherwise before revoking '%[1]s', you may want to make '%[1]s' standby with:
crm_ticket --ticket %[1]s --standby

If you really want to revoke '%[1]s' from this site now, and you know what you are doing,
please specify --force.`, f.id)
}
