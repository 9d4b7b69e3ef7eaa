package limits

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestHugeChangesAreRefusedUnparsed(t *testing.T) {
	const primitive = `<primitive id="r"/>`
	for _, c := range [][2]string{
		{strings.Repeat(primitive, Resources+1), "<nil>"}, // for Admit to judge
		{strings.Repeat(primitive, 50_000), "the change has 50000 resources; the limit is 10000"},
		{strings.Repeat("<a></a>", 600_000), "the change has 600000 elements; the limit is 250000"},
	} {
		if text, encoded := fmt.Sprint(AdmitText(c[0])), fmt.Sprint(AdmitEncoded([]byte(c[0]))); text != c[1] || encoded != c[1] {
			t.Errorf("got %q and %q, want %q", text, encoded, c[1])
		}
	}
	if err := AdmitText("<cib><status>" + strings.Repeat("<a/>", 600_000)); err != nil {
		t.Errorf("the status counts: %v", err)
	}
}

func TestTicketsCountTowardsTheSize(t *testing.T) {
	before := cib.Empty("")
	pairs := slices.Repeat([]*cib.Element{cib.New("nvpair", "value", strings.Repeat("x", ValueBytes))}, DocumentBytes/ValueBytes)
	after := before.WithReplaced(before.First("status"), cib.New("status").WithChild(cib.New("tickets").WithChild(cib.New("ticket_state").WithChildren(pairs...))))
	if Admit(before, after) == nil {
		t.Error("tickets may grow without bound")
	}
}
