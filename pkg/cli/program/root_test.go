package program

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func call(t *testing.T, args ...string) (int, string) {
	var out strings.Builder
	code := run(&cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, RunDir: t.TempDir()}, append([]string{"quorate"}, args...))
	return code, out.String()
}

func TestHelpAndManDescribeEveryCommand(t *testing.T) {
	dir := t.TempDir()
	if code, out := call(t, "man", dir); code != 0 {
		t.Fatal(out)
	}
	page, err := os.ReadFile(filepath.Join(dir, "quorate.8"))
	if err != nil {
		t.Fatal(err)
	}
	_, help := call(t, "--help")
	for _, e := range topLevel() {
		inHelp := regexp.MustCompile(`(?m)^  ` + e.name + ` +\S`).MatchString(help)
		inPage := strings.Contains(string(page), ".B "+strings.ReplaceAll(e.name, "-", `\-`)+"\n")
		if want := e.group.title != ""; inHelp != want || inPage != want {
			t.Errorf("%s: in the help %v, in the man page %v, want %v", e.name, inHelp, inPage, want)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "quorate-cib-plan.8")); err != nil {
		t.Error(err)
	}
}

func TestUsageErrors(t *testing.T) {
	for line, want := range map[string]string{
		"":             "Watch and diagnose:",
		"relaod --now": "did you mean reload?",
		"lab rnu":      "did you mean run?",
		"cib show":     "see quorate cib show --help",
	} {
		if code, out := call(t, strings.Fields(line)...); code != exitcode.Usage || !strings.Contains(out, want) {
			t.Errorf("quorate %s: exit %d, want %q in:\n%s", line, code, want, out)
		}
	}
}
