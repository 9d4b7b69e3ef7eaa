package crmresource

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// A DC that was partitioned shows its last change, although the others have never got that.
func TestHoldIsNotOverOnTheWordOfANodeWithoutQuorum(t *testing.T) {
	const doc = `<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config/><nodes/>
<resources><primitive id="db" class="ocf" provider="test" type="db"/></resources><constraints/></configuration><status/></cib>`
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(doc)
	c := &call{t: new(compat.Tool), env: &cli.Env{Stdout: io.Discard, Stderr: io.Discard}}
	if err := c.load(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.rsc = c.status.Find("db")
	undo, err := c.hold(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	write(strings.Replace(doc, `have-quorum="1"`, `have-quorum="0"`, 1))
	if err := undo(t.Context()); exitcode.Of(err) != exitcode.Quorum {
		t.Errorf("the end of the hold returns %v, and is not tried again", err)
	}
}
