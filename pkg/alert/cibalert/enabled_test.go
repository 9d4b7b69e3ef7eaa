package cibalert

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestDisabled(t *testing.T) {
	const off = `<meta_attributes><nvpair name="enabled" value="false"/></meta_attributes>`
	root, err := cib.ParseText(`<cib><configuration><alerts><alert id="a" path="/a">`+off+`</alert><alert id="b" path="/b">`+off+`<recipient id="b1"/></alert>
<alert id="c" path="/c"><recipient id="c1">`+off+`</recipient><recipient id="c2"/></alert></alerts></configuration></cib>`, "cib")
	if err != nil {
		t.Fatal(err)
	}
	if agents, remarks := Parse(root); len(agents) != 1 || agents[0].ID != "c2" || remarks != nil {
		t.Error(agents, remarks)
	}
}
