package nodecore

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/controller"
)

// The next DC may repeat an import and may run the last release, so the id must never change.
func TestImportKeepsItsID(t *testing.T) {
	root := cib.New("cib", "epoch", "7").WithChild(cib.New("configuration"))
	const want = "b97986b3-4161-5502-8499-64ad8512f2df"
	if id, _ := Import(controller.Import{Root: root}, cib.New("cib")); id != want {
		t.Errorf("the id is %s, want %s", id, want)
	}
}
