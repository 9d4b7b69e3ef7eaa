package exclusion

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestWhichAddressesAreQuick(t *testing.T) {
	const (
		address = `<primitive id="%[1]s" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="%[1]s-p"><nvpair id="%[1]s-ip" name="ip" value="192.0.2.%[2]d"/></instance_attributes></primitive>`
		service = `<primitive id="%s" class="ocf" provider="heartbeat" type="Dummy"/>`
	)
	a, b, db := fmt.Sprintf(address, "a", 1), fmt.Sprintf(address, "b", 2), fmt.Sprintf(service, "db")
	proxy := `<clone id="proxies">` + fmt.Sprintf(service, "proxy") + `</clone>`
	primary := `<clone id="replicas"><meta_attributes id="m"><nvpair id="m-p" name="promotable" value="true"/></meta_attributes>` + db + `</clone>`
	with := func(rsc, other, score string) string {
		return fmt.Sprintf(`<rsc_colocation id="%[1]s-with-%[2]s" rsc="%[1]s" with-rsc="%[2]s" score="%[3]s"/>`, rsc, other, score)
	}
	after := func(then, first string) string {
		return fmt.Sprintf(`<rsc_order id="%[1]s-after-%[2]s" then="%[1]s" first="%[2]s"/>`, then, first)
	}
	for _, c := range []struct{ name, resources, constraints, want string }{
		{"beside a service", a + db, "", "a"},
		{"a group of addresses", `<group id="g">` + a + b + `</group>`, "", "a b"},
		{"first in a service's group", `<group id="g">` + a + db + `</group>` + b, "", "b"},
		{"last in a service's group", `<group id="g">` + db + a + `</group>`, "", ""},
		{"a service prefers it", a + db, with("db", "a", "200"), ""},
		{"a service avoids it", a + db, with("db", "a", "-INFINITY"), ""},
		{"through another address", a + b + db, after("db", "a") + with("b", "a", "INFINITY"), ""},
		{"with a clone", a + proxy, with("a", "proxies", "INFINITY") + after("a", "proxies"), "a"},
		{"a clone needs it", a + proxy, after("proxies", "a"), ""},
		{"with a clone that needs a service", a + proxy + db, after("a", "proxies") + after("proxies", "db"), ""},
		{"with a primary", a + primary, `<rsc_colocation id="c" rsc="a" with-rsc="replicas" with-rsc-role="Promoted" score="INFINITY"/>`, ""},
		{"in a clone", `<clone id="c">` + a + `</clone>`, "", ""},
	} {
		root, err := cib.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>`+
			c.resources+`</resources><constraints>`+c.constraints+`</constraints></configuration><status/></cib>`), c.name)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Read(root, "n1", Requirements(root), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.Quick, " "); got != c.want {
			t.Errorf("%s: %q are quick, want %q", c.name, got, c.want)
		}
	}
}
