package configcheck

import (
	"strings"
	"testing"
)

func TestAddressWithoutRole(t *testing.T) {
	const (
		roleless = `<rsc_colocation id="co" rsc="ip" with-rsc="c" score="INFINITY"/>`
		ordered  = `<rsc_order id="o" first="c" first-action="promote" then="ip" then-action="start"/>`
		other    = `<rsc_colocation id="co2" rsc="ip2" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
		nodes    = `<nodes><node id="1" uname="a"/><node id="2" uname="b"/><node id="3" uname="d"/></nodes>`
		ips      = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="ip2" class="ocf" provider="heartbeat" type="IPaddr2"/>`
	)
	for _, x := range []struct {
		meta, constraints string
		warns             bool
	}{
		{"promotable=true", roleless, true},
		{"promotable=true clone-max=2", roleless + ordered, true},
		{"promotable=true", roleless + ordered + other, true},
		{"promotable=true clone-max=2", roleless, false},
		{"promotable=true promoted-max=3", roleless, false},
		{"promotable=false", roleless, false},
		{"promotable=true", other, false},
		{"promotable=true", roleless + other, false},
		{"promotable=true", roleless + ordered + other + `<rsc_colocation id="co3" rsc="ip" with-rsc="ip2" score="INFINITY"/>`, false},
		{"promotable=true", roleless + `<rsc_location id="l" rsc="ip"><rule id="u" score="-INFINITY"><expression id="e" attribute="readable" operation="eq" value="0"/></rule></rsc_location>`, false},
	} {
		clone := `<clone id="c">` + set("meta_attributes", x.meta) + primitive("ocf:quorate:Stateful", "", "") + "</clone>"
		got := Check(t.Context(), document(t, nodes+resources(ips+clone)+"<constraints>"+x.constraints+"</constraints>"), nil)
		if (len(got) > 0) != x.warns || x.warns && !strings.Contains(got[0].String(), "warning: colocation co: ip may run beside any instance of c") {
			t.Errorf("%s, %s: got %q", x.meta, x.constraints, got)
		}
	}
}
