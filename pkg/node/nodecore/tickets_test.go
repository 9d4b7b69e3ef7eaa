package nodecore

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/cib"
)

// TestTicketsAreReplicated: of the section status tickets are kept and nothing else, and
// no document from a file grants any.
func TestTicketsAreReplicated(t *testing.T) {
	r := NewReplica(func() {})
	apply := func(op cib.Op) {
		t.Helper()
		if err := r.Apply(1, cib.EncodeOp(op)); err != nil && !errors.Is(err, cib.ErrNoSuchObject) {
			t.Fatal(err)
		}
	}
	granted := func() string { return r.Root().Path("status", "tickets", "ticket_state").Get("granted") }
	parse := func(text string) *cib.Element {
		t.Helper()
		e, err := cib.Parse([]byte(text), "test")
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	saved := parse(`<cib validate-with="pacemaker-3.9" admin_epoch="5" epoch="0" num_updates="0"><configuration><crm_config/><nodes/><resources/><constraints/></configuration>
<status><node_state id="1" uname="a"/><tickets><ticket_state id="T" granted="true"/></tickets></status></cib>`)
	apply(cib.Op{Verb: cib.VerbReplace, XML: saved, KeepStatus: true})
	if granted() != "" || r.Root().First("status") != nil {
		t.Errorf("a saved document grants a ticket: %s", cib.Print(r.Root()))
	}
	set := cib.Op{Verb: cib.VerbModify, Scope: "status", AllowCreate: true, XML: parse(`<status><tickets><ticket_state id="T" granted="false"/></tickets></status>`)}
	apply(set)
	apply(cib.Op{Verb: cib.VerbCreate, Scope: "status", XML: parse(`<node_state id="1" uname="a"/>`)})
	apply(cib.Op{Verb: cib.VerbReplace, XML: cib.WithVersion(saved, cib.Version{AdminEpoch: 6}), KeepStatus: true})
	if granted() != "false" || len(r.Root().First("status").Children) != 1 {
		t.Errorf("the revoked ticket is not kept: %s", cib.Print(r.Root()))
	}

	for text, want := range map[string]bool{
		`<status><tickets><ticket_state id="T"/></tickets></status>`: true,
		`<ticket_state id="T"/>`:                          true,
		`<status><tickets/><node_state id="1"/></status>`: false,
		`<status/>`:            false,
		`<node_state id="1"/>`: false,
	} {
		if got := OnTickets(&cib.Op{Verb: cib.VerbModify, Scope: "status", XML: parse(text)}); got != want {
			t.Errorf("OnTickets(%s) = %v", text, got)
		}
	}
}

// TestForcedWithTickets: what is written by force on a node without quorum hides neither
// the nodes nor the tickets there.
func TestForcedWithTickets(t *testing.T) {
	agreed, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="0"><configuration><crm_config/><nodes/><resources/><constraints/></configuration>
<status><tickets><ticket_state id="T" granted="true"/></tickets></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	var d *Draft
	for _, v := range []string{"1", "2"} {
		if d, err = d.Force(agreed, cib.Digest(agreed), option(v)); err != nil {
			t.Fatal(err)
		}
	}
	st := agreed.First("status")
	shown := d.Over(agreed.WithReplaced(st, st.WithChild(cib.New("node_state", "id", "1", "uname", "a"))))
	if all := shown.All("status"); len(all) != 1 || all[0].First("node_state") == nil || all[0].Path("tickets", "ticket_state") == nil {
		t.Errorf("shown: %s", cib.Print(shown))
	}
	op, _ := d.Settle(agreed, cib.Digest(agreed))
	if out, err := cib.ApplyOp(agreed, *op); err != nil || out.Path("status", "tickets", "ticket_state").Get("granted") != "true" {
		t.Errorf("settled: %s (%v)", cib.Print(out), err)
	}
}
