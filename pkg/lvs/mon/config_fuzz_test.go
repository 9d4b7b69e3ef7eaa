package mon

import (
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
)

// Whatever stands in a file, it is refused with a reason or gives services that can be
// scheduled.
func FuzzParse(f *testing.F) {
	f.Add(whole)
	f.Add("hostgroup a b # c\n d\n\nwatch a\n service b\n  interval 3s\n  monitor x ;;\n  period\n   alert a.alert -hupalert b.alert -h\n")
	f.Fuzz(func(t *testing.T, text string) {
		c, remarks := Parse("x.cf", text)
		if c == nil {
			if diag.Refusal(remarks) == nil {
				t.Fatal("refused without a reason")
			}
			return
		}
		for _, w := range c.Watches {
			for _, s := range w.Services {
				if s.Interval < 0 {
					t.Fatalf("service %s runs all the time", s.Name)
				}
				for _, d := range s.Depend {
					d.Holds(func(Ref) bool { return true })
				}
				for _, r := range s.Rules {
					r.When.Has(time.Unix(0, 0))
				}
			}
		}
	})
}
