package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crmsimulate"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// plan returns what the cluster would do with a document: crm_simulate's summary and
// actions.
func plan(t *testing.T, document string, args ...string) string {
	t.Helper()
	f := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(f, []byte(document), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, said bytes.Buffer
	if code := crmsimulate.Run(&cli.Env{Stdout: &out, Stderr: &said, RunDir: t.TempDir()}, append([]string{"-S", "-x", f}, args...)); code != 0 {
		t.Fatalf("crm_simulate %v: %d %s", args, code, said.String())
	}
	_, after, _ := strings.Cut(out.String(), "Transition Summary:\n")
	before, _, _ := strings.Cut(after, "Revised Cluster Status:")
	return before
}

// TestArticleOptions: each option of listing 4 acts as the article has it, and
// another value of it makes another plan.
func TestArticleOptions(t *testing.T) {
	t.Parallel()
	seedrow.Shows(t, "003-026", "003-028", "003-029", "003-030", "003-031", "003-032", "003-033", "003-034", "003-035")
	text := repaired(t, listing4(t))
	with := func(t *testing.T, name, value string) string {
		t.Helper()
		option := regexp.MustCompile(`(name="` + name + `" value=)"[^"]*"`)
		if !option.MatchString(text) {
			t.Fatalf("listing 4 has no option %s", name)
		}
		return option.ReplaceAllString(text, `$1"`+value+`"`)
	}
	owner := func(node string) []string {
		return []string{"-u", "litsha21", "-u", "litsha22", "-i", "IPaddr_1_monitor_0@" + node + "=0"}
	}
	for _, o := range []struct {
		name, other string
		state       []string
		// does is in the article's plan only, differs in the other one only.
		does, differs string
	}{
		{"symmetric_cluster", "false", []string{"-u", "litsha22"}, "start on litsha22", ""},
		{"no_quorum_policy", "freeze", append(owner("litsha21"), "-q", "false"), "due to no quorum", ""},
		{"default_resource_stickiness", "1000", owner("litsha22"), "( litsha22 -> litsha21 )", "start on litsha22"},
		{"stonith_enabled", "true", append(owner("litsha22"), "-f", "litsha22"), "start on litsha21", ""},
		{"remove_after_stop", "true", append(owner("litsha22"), "-q", "false"), "", "delete on litsha22"},
		{"is_managed_default", "false", owner("litsha22"), "stop on litsha22", ""},
	} {
		t.Run(o.name, func(t *testing.T) {
			article, other := plan(t, text, o.state...), plan(t, with(t, o.name, o.other), o.state...)
			for _, c := range []struct{ text, in, out string }{{o.does, article, other}, {o.differs, other, article}} {
				if c.text != "" && (!strings.Contains(c.in, c.text) || strings.Contains(c.out, c.text)) {
					t.Errorf("%q is not what makes the difference; the article:\n%s\n%s:\n%s", c.text, article, o.other, other)
				}
			}
		})
	}

	t.Run("stop_orphan_resources", func(t *testing.T) {
		running := filepath.Join(t.TempDir(), "running.xml")
		for value, stops := range map[string]bool{"true": true, "false": false} {
			plan(t, with(t, "stop_orphan_resources", value), append(owner("litsha21"), "-I", running)...)
			b, err := os.ReadFile(running)
			if err != nil {
				t.Fatal(err)
			}
			// The resource is deleted from the configuration while it runs.
			deleted := regexp.MustCompile(`(?s)<resources>.*</constraints>`).ReplaceAllString(string(b), "<resources/><constraints/>")
			if got := plan(t, deleted); strings.Contains(got, "stop on litsha21") != stops {
				t.Errorf("%s:\n%s", value, got)
			}
		}
	})

	t.Run("stop_orphan_actions", func(t *testing.T) {
		gone := regexp.MustCompile(`<op id="IPaddr_1_mon"[^>]*/>`)
		state := append(owner("litsha21"), "-i", "IPaddr_1_monitor_5000@litsha21=0")
		for value, cancelled := range map[string]bool{"true": true, "false": false} {
			if got := plan(t, gone.ReplaceAllString(with(t, "stop_orphan_actions", value), ""), state...); strings.Contains(got, "cancel=5000 on litsha21") != cancelled {
				t.Errorf("%s:\n%s", value, got)
			}
		}
	})

	t.Run("attributes and times", func(t *testing.T) {
		root, err := cib.Parse([]byte(text), "listing 4")
		if err != nil {
			t.Fatal(err)
		}
		now, _, err := cib.Upgrade(root)
		if err != nil {
			t.Fatal(err)
		}
		printed := string(cib.Print(now))
		for _, want := range []string{`admin_epoch="0"`, `epoch="280"`, `num_updates="5205"`, `cib-last-written="Tue Apr  3 16:03:33 2007"`,
			`have-quorum="1"`, `dc-uuid="114f3ad1-f18a-4bec-9f01-7ecc4d820f6c"`, `name="cluster-delay" value="5min"`} {
			if !strings.Contains(printed, want) {
				t.Errorf("%s is missing in\n%.1500s", want, printed)
			}
		}
	})
}
