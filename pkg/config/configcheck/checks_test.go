package configcheck

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestCheckOfAServiceThatStartsWithTheAddress(t *testing.T) {
	const (
		vip   = `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>`
		proxy = `<primitive id="proxy" class="systemd" type="haproxy"/>`
		track = `<clone id="t-clone"><primitive id="t" class="ocf" provider="quorate" type="Track"><instance_attributes id="i">
<nvpair id="i1" name="name" value="up"/><nvpair id="i2" name="check" value="process"/><nvpair id="i3" name="request" value="haproxy"/></instance_attributes></primitive></clone>`
		needs = `<rsc_location id="l" rsc="vip"><rule id="r" score="-INFINITY"><expression id="e" attribute="up" operation="ne" value="ok"/></rule></rsc_location>`
		with  = `<rsc_colocation id="c" rsc="proxy" with-rsc="vip" score="INFINITY"/>`
	)
	for name, c := range map[string]struct {
		resources, constraint string
		found                 bool
	}{
		"in its group":        {`<group id="g">` + vip + proxy + `</group>`, "", true},
		"colocated":           {vip + proxy, with, true},
		"a clone":             {vip + `<clone id="p">` + proxy + `</clone>`, "", false},
		"the address follows": {vip + proxy, "", false},
		"not a resource":      {vip, "", false},
	} {
		root, err := cib.ParseText(`<cib><configuration><resources>`+c.resources+track+`</resources><constraints>`+needs+c.constraint+`</constraints></configuration></cib>`, "test")
		if err != nil {
			t.Fatal(err)
		}
		found := Check(t.Context(), root, nil)
		if got := len(found) == 1 && strings.Contains(found[0].Text, "vip can never fail over"); got != c.found || len(found) > 0 != c.found {
			t.Errorf("%s: %v", name, found)
		}
	}
}
