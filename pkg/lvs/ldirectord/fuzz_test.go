package ldirectord

import (
	"testing"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// Whatever stands in a file, it is refused with a line or gives a table that a kernel
// takes and checks that can be made.
func FuzzParse(f *testing.F) {
	f.Add("checkinterval=3\nvirtual=10.0.0.1:80\n\treal=web:80 masq 3 \"a\",\"b\" <l:1> <u:2>\n\tfallback=127.0.0.1\n\tpersistent=3\n\tnetmask=24\n")
	f.Add("virtual6=[2001:db8::1]:53\n\treal6=[2001:db8::2]:53 gate\n\tops=yes\nvirtual=7\n\treal=sql01->sql03 gate\n\tservice=http\n")
	f.Add("virtual=0.0.0.0:0\n")
	f.Fuzz(func(t *testing.T, text string) {
		c, remarks := Parse("x.cf", text, hosts)
		if c == nil {
			if diag.Refusal(remarks) == nil {
				t.Fatal("refused without a reason")
			}
			return
		}
		var table ipvs.Table
		for _, v := range c.Virtuals {
			s := v.Service
			for _, r := range v.Reals {
				s.Destinations = append(s.Destinations, r.Destination)
				if v.Mode == Checked {
					if _, err := probe.New(r.Check); err != nil {
						t.Fatal(err)
					}
				}
			}
			table = append(table, s)
		}
		if err := table.Validate(); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
	})
}
