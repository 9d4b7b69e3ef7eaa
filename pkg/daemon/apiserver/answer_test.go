package apiserver

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestWithoutHistories(t *testing.T) {
	root, err := cib.ParseText(`<cib><status><node_state id="1"><transient_attributes/><lrm/></node_state><node_state id="2"/><node_state id="3"><lrm/></node_state><tickets/></status></cib>`, "test")
	if err != nil {
		t.Fatal(err)
	}
	const want = `<cib><status><node_state id="1"><transient_attributes/></node_state><node_state id="2"/><node_state id="3"/><tickets/></status></cib>`
	if got := string(cib.PrintCompact(withoutHistories(root))); got != want {
		t.Errorf("got %s", got)
	}
	if withoutHistories(nil) != nil {
		t.Error("an account that may see nothing gets a document")
	}
}
