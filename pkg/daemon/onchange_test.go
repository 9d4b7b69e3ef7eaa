package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/finding"
)

// TestNotifyPrograms has the executor go on while a program hangs, and the others run in order after it.
func TestNotifyPrograms(t *testing.T) {
	dir := t.TempDir()
	root, err := cib.Parse([]byte(`<cib><configuration><resources>
<primitive id="hangs"><meta_attributes><nvpair name="notify.gain" value="/bin/sleep 600"/><nvpair name="notify.timeout" value="200ms"/></meta_attributes></primitive>
<primitive id="missing"><meta_attributes><nvpair name="notify.gain" value="`+dir+`/none"/></meta_attributes></primitive>
<primitive id="a"><meta_attributes><nvpair name="notify.program" value="/bin/sh -c 'echo $0 $* >>$HA_RUNDIR/calls' ;"/></meta_attributes></primitive>
</resources></configuration></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	daemon := func(ops ...lrm.Op) *onChange {
		executor := lrm.Config{After: func(lrm.Result) {}}
		c := newOnChange(Options{Self: "n1", RunDir: dir}, slog.New(slog.DiscardHandler))
		c.follow(&executor)
		c.start(t.Context(), nil, nil, root)
		for _, op := range ops {
			executor.After(lrm.Result{Op: op})
		}
		c.finish()
		return c
	}
	start := lrm.Op{Resource: "a", Name: "start"}
	c := daemon(lrm.Op{Resource: "hangs", Name: "start"}, start, lrm.Op{Resource: "a", Name: "stop"}, start)
	c.inspect()
	if f := c.findings(); len(f) != 2 || f[0].Cause != finding.NotifyUnusable || f[0].Object != "missing" || f[1].Cause != finding.NotifyFailed || f[1].Object != "hangs" {
		t.Errorf("findings: %+v", f)
	}
	daemon() // which finds nothing running
	calls, _ := os.ReadFile(filepath.Join(dir, "calls"))
	if got, want := strings.Join(strings.Fields(string(calls)), " "), "; a gain ; a loss ; a gain ; a loss"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
