package crm

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the command crm_ticket: tickets, which say whether this
// cluster may run what depends on them, where several clusters share a service.

// ticketTimeout bounds one command.
const ticketTimeout = 30 * time.Second

// Attributes of a ticket that have a meaning.
const (
	granted       = "granted"
	ticketStandby = "standby"
	lastGranted   = "last-granted"
)

// ticketFlags are the options of one call.
type ticketFlags struct {
	t   *compat.Tool
	env *cli.Env

	// command is the query, or -C, that was given last; without one the changes count.
	command       byte
	arg, id, def  string
	hasDef, force bool
	// set and remove are the changes; name and value are those of an -S and a -v that
	// have not met yet.
	set         []cib.Attr
	remove      []string
	name, value *string
}

// NewCrmTicket returns the command.
func NewCrmTicket(env *cli.Env) *cobra.Command {
	f := &ticketFlags{env: env}
	c, t := compat.Command(env, "crm_ticket", "crm_ticket {-l|-L|-w|-q|-c} | -t ID {-g|-r|-s|-a|-G|-S|-D|-C}", "query and change tickets",
		`crm_ticket tells of the tickets that this cluster holds, and grants, revokes or
suspends them. Granting and revoking need --force: whether another cluster holds a
ticket cannot be seen from here. Several changes in one call are made as one.`,
		func(ctx context.Context, t *compat.Tool, _ []string) error {
			ctx, cancel := context.WithTimeout(ctx, ticketTimeout)
			defer cancel()
			return f.run(ctx)
		})
	f.t, t.Schemaless = t, true
	p := c.Flags()
	for _, x := range []struct{ name, short, usage string }{
		{"info", "l", "tell of the tickets"},
		{"details", "L", "tell of the tickets with all their attributes"},
		{"raw", "w", "the ids of the tickets"},
		{"query-xml", "q", "the state as XML"},
		{"constraints", "c", "the constraints that depend on tickets"},
		{"cleanup", "C", "forget all of it"},
	} {
		p.BoolFuncP(x.name, x.short, x.usage, func(string) error {
			f.command = x.short[0]
			return nil
		})
	}
	sets := func(name, value string) func(string) error {
		return func(string) error { f.set = append(f.set, cib.Attr{Name: name, Value: value}); return nil }
	}
	p.BoolFuncP("grant", "g", "grant the ticket to this cluster (needs --force)", sets(granted, "true"))
	p.BoolFuncP("revoke", "r", "revoke it (needs --force)", sets(granted, "false"))
	p.BoolFuncP("standby", "s", "suspend it: what depends on it stops in order", sets(ticketStandby, "true"))
	p.BoolFuncP("activate", "a", "end its suspension", sets(ticketStandby, "false"))
	p.FuncP("get-attr", "G", "print the value of this `ATTRIBUTE`", func(v string) error { f.command, f.arg = 'G', v; return nil })
	p.FuncP("set-attr", "S", "give this `ATTRIBUTE` the value of -v", func(v string) error { f.name = &v; return f.pair() })
	p.FuncP("attr-value", "v", "the `VALUE` for -S", func(v string) error { f.value = &v; return f.pair() })
	p.StringArrayVarP(&f.remove, "delete-attr", "D", nil, "delete this `ATTRIBUTE`")
	p.StringVarP(&f.id, "ticket", "t", "", "the `ID` of the ticket")
	source.FileOption(p)
	p.FuncP("default", "d", "with -G: what to print if it is not set", func(v string) error { f.def, f.hasDef = v, true; return nil })
	p.BoolVarP(&f.force, "force", "f", false, "do it although it is dangerous")
	p.StringP("set-name", "n", "", "accepted and ignored: tickets have no sets any more")
	p.StringP("nvpair", "i", "", "accepted and ignored")
	p.BoolVarP(&t.Quiet, "quiet", "Q", false, "the value only (it always is)")
	return c
}

// pair makes a change of an -S and a -v, in whichever order they have come.
func (f *ticketFlags) pair() error {
	if f.name != nil && f.value != nil {
		f.set, f.name, f.value = append(f.set, cib.Attr{Name: *f.name, Value: *f.value}), nil, nil
	}
	return nil
}

func (f *ticketFlags) run(ctx context.Context) error {
	switch {
	case f.command == 0 && len(f.set)+len(f.remove) == 0 && f.name == nil:
		return compat.Usage("Must supply a command")
	case f.id == "" && f.command == 'G':
		return exitcode.Errorf(exitcode.NoSuchObject, "Must supply ticket ID with -t")
	case f.id == "" && (f.command == 0 || f.command == 'C'):
		return compat.Usage("Must supply ticket ID with -t")
	case f.command == 0 && f.name != nil:
		return compat.Usage("Must supply value with -v for -S %s", *f.name)
	case f.command == 0 && f.value != nil:
		return compat.Usage("Must supply attribute name with -S for -v %s", *f.value)
	}
	doc, err := source.Load(ctx, f.env, source.Source{})
	if err != nil {
		return err
	}
	doc.Warn(f.env.Stderr)
	root := doc.Root
	state := findTicket(root, f.id)
	switch f.command {
	case 'l', 'L', 'w':
		return f.list(root, state)
	case 'q':
		return f.query(root, state)
	case 'c':
		return f.constraints(root)
	case 'G':
		return f.get(state)
	case 'C':
		return f.cleanup(ctx, root, state)
	}
	return f.change(ctx, state)
}

// findTicket returns the state of a ticket, or nil.
func findTicket(root *cib.Element, id string) *cib.Element {
	for _, e := range root.Path("status", "tickets").All("ticket_state") {
		if e.ID() == id {
			return e
		}
	}
	return nil
}

// list shows the tickets that have a state or that a constraint names.
func (f *ticketFlags) list(root, one *cib.Element) error {
	known := map[string]*cib.Element{}
	var names []string
	add := func(id string, e *cib.Element) {
		if id != "" && known[id] == nil {
			known[id], names = e, append(names, id)
		}
	}
	for _, e := range root.Path("status", "tickets").All("ticket_state") {
		add(e.ID(), e)
	}
	for _, c := range root.Path("configuration", "constraints").All("rsc_ticket") {
		id := c.Get("ticket")
		add(id, cib.New("ticket_state", "id", id))
	}
	if f.id != "" {
		if one == nil && known[f.id] == nil {
			return exitcode.Errorf(exitcode.NoSuchObject, "No such ticket '%s'", f.id)
		}
		names = []string{f.id}
	}
	list := cib.New("tickets")
	for _, id := range pengine.AsListed(names) {
		e := known[id]
		if f.command == 'w' {
			f.t.Printf("%s\n", e.ID())
		} else {
			f.t.Printf("%s\n", f.line(e))
		}
		list = list.WithChild(asResult(e))
	}
	f.t.Add(list)
	return nil
}

// asResult is a ticket as the status of a cluster has it in XML.
func asResult(e *cib.Element) *cib.Element {
	state := "revoked"
	if ticketIsTrue(e.Get(granted)) {
		state = granted
	}
	out := cib.New("ticket", "id", e.ID(), "status", state, ticketStandby, strconv.FormatBool(ticketIsTrue(e.Get(ticketStandby))))
	if v := e.Get(lastGranted); v != "" {
		out = out.WithAttr(lastGranted, ticketWhen(v))
	}
	return out
}

func ticketIsTrue(v string) bool { b, _ := cib.ParseBool(v); return b }

// ticketWhen is a time of the status as date.
func ticketWhen(epoch string) string {
	n, err := strconv.ParseInt(epoch, 10, 64)
	if err != nil {
		return epoch
	}
	return time.Unix(n, 0).Format("Mon Jan _2 15:04:05 2006")
}

// line is the text for a ticket.
func (f *ticketFlags) line(e *cib.Element) string {
	state, at := "revoked", e.Get(lastGranted)
	if ticketIsTrue(e.Get(granted)) {
		state = granted
	}
	waits := ""
	if ticketIsTrue(e.Get(ticketStandby)) {
		waits = "[standby]"
	}
	out := fmt.Sprintf("%s\t%s %-10s", e.ID(), state, waits)
	if f.command == 'L' {
		var details []string
		for _, a := range e.Attrs {
			switch a.Name {
			case "id":
			case lastGranted:
				details = append(details, fmt.Sprintf("%s='%s'", a.Name, ticketWhen(a.Value)))
			default:
				details = append(details, a.Name+"="+a.Value)
			}
		}
		if len(details) > 0 {
			return out + "(" + strings.Join(details, ", ") + ")"
		}
		return out
	}
	if at != "" {
		out += fmt.Sprintf("%s='%s'", lastGranted, ticketWhen(at))
	}
	return out
}

func (f *ticketFlags) query(root, state *cib.Element) error {
	e := state
	if f.id == "" {
		e = root.Path("status", "tickets")
	}
	if e == nil {
		return exitcode.Errorf(exitcode.NoSuchObject, "Could not query ticket XML: No such device or address")
	}
	f.t.Printf("State XML:\n\n%s", cib.Print(e))
	f.t.Add(e)
	return nil
}

// depending returns the constraints of the ticket, or of all.
func (f *ticketFlags) depending(root *cib.Element) (found []*cib.Element) {
	for _, c := range root.Path("configuration", "constraints").All("rsc_ticket") {
		if f.id == "" || c.Get("ticket") == f.id {
			found = append(found, c)
		}
	}
	return found
}

func (f *ticketFlags) constraints(root *cib.Element) error {
	found := f.depending(root)
	if len(found) == 0 {
		return exitcode.Errorf(exitcode.NoSuchObject, "Could not show ticket constraints: No such device or address")
	}
	f.t.Printf("Constraints XML:\n\n%s", cib.Print(cib.QueryResult(found)))
	f.t.Add(found...)
	return nil
}

func (f *ticketFlags) get(state *cib.Element) error {
	v, ok := state.Lookup(f.arg)
	if !ok {
		v, ok = f.def, f.hasDef
	}
	if !ok {
		return &exitcode.Exit{Code: exitcode.NoSuchObject, Err: errors.New("")}
	}
	f.t.Printf("%s\n", v)
	f.t.Add(cib.New("attribute", "id", f.id, "name", f.arg, "value", v))
	return nil
}
