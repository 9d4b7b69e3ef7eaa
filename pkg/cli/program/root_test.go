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
	help := map[string]string{}
	_, help[""] = call(t, "--help")
	_, help["tools"] = call(t, "help", "tools")
	_, help["classic"] = call(t, "help", "classic")
	if _, same := call(t, "help"); same != help[""] || !strings.Contains(same, "quorate help classic") || !strings.Contains(same, "quorate help tools") {
		t.Errorf("quorate help prints:\n%s", same)
	}
	if _, own := call(t, "help", "resource", "restart"); !strings.Contains(own, "quorate resource restart NAME") {
		t.Errorf("the help of a command is:\n%s", own)
	}
	first := 0
	for _, e := range topLevel() {
		row := regexp.MustCompile(`(?m)^  ` + e.name + `  +\S`)
		inHelp := row.MatchString(help[e.group.topic])
		if row.MatchString(help[""]) {
			first++
		}
		inPage := strings.Contains(string(page), ".B "+strings.ReplaceAll(e.name, "-", `\-`)+"\n")
		if want := e.group.title != ""; inHelp != want || inPage != want {
			t.Errorf("%s: in the help %v, in the man page %v, want %v", e.name, inHelp, inPage, want)
		}
	}
	if first > 22 {
		t.Errorf("the first screen has %d commands:\n%s", first, help[""])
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
