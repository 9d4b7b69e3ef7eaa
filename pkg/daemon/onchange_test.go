package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/finding"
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
	daemon := func(ops ...lrmcore.Op) *onChange {
		executor := lrm.Config{After: func(lrmcore.Result) {}}
		c := newOnChange(Options{Self: "n1", RunDir: dir}, slog.New(slog.DiscardHandler))
		c.follow(&executor)
		c.start(t.Context(), nil, nil, root)
		for _, op := range ops {
			executor.After(lrmcore.Result{Op: op})
		}
		c.finish()
		return c
	}
	start := lrmcore.Op{Resource: "a", Name: "start"}
	c := daemon(lrmcore.Op{Resource: "hangs", Name: "start"}, start, lrmcore.Op{Resource: "a", Name: "stop"}, start)
	c.inspect()
	if f := c.findings(); len(f) != 2 || !f[0].Is(finding.NotifyUnusable) || f[0].Object != "missing" || !f[1].Is(finding.NotifyFailed) || f[1].Object != "hangs" {
		t.Errorf("findings: %+v", f)
	}
	daemon() // which finds nothing running
	calls, _ := os.ReadFile(filepath.Join(dir, "calls"))
	if got, want := strings.Join(strings.Fields(string(calls)), " "), "; a gain ; a loss ; a gain ; a loss"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestLongKeepalivedScript has a script that ends only after that of the next event has run.
func TestLongKeepalivedScript(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="a"><meta_attributes><nvpair name="notify.vrrp-priority" value="100"/>
<nvpair name="notify.gain" value="/bin/sh -c 'cd $HA_RUNDIR; touch gained; until test -e lost -o ! -e gained; do sleep 0.01; done; touch finished'"/>
<nvpair name="notify.loss" value="/bin/sh -c 'cd $HA_RUNDIR; test ! -e gained || touch lost'"/>
</meta_attributes></primitive></resources></configuration></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	executor := lrm.Config{After: func(lrmcore.Result) {}}
	c := newOnChange(Options{Self: "n1", RunDir: dir}, slog.New(slog.DiscardHandler))
	c.patience = 50 * time.Millisecond
	c.follow(&executor)
	c.start(t.Context(), nil, nil, root)
	defer c.finish()
	await := func(what string, done func() bool) {
		for end := time.Now().Add(20 * time.Second); !done(); time.Sleep(5 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("%s does not happen", what)
			}
		}
	}
	exists := func(name string) func() bool {
		return func() bool { _, err := os.Stat(filepath.Join(dir, name)); return err == nil }
	}
	executor.After(lrmcore.Result{Op: lrmcore.Op{Resource: "a", Name: "start"}})
	await("the gain", exists("gained"))
	executor.After(lrmcore.Result{Op: lrmcore.Op{Resource: "a", Name: "stop"}})
	await("the loss", exists("lost"))
	await("the end of the first script", exists("finished"))
}
