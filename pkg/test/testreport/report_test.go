package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestReport reads what the go command prints for a package that behaves as HOW says.
func TestReport(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module m\n", "m_test.go": `package m
import ("os"; "testing")
var how = os.Getenv("HOW")
func TestMain(m *testing.M) {
	if how == "main" { println("SKIPPED ALL: no namespaces"); return }
	m.Run()
}
func TestA(t *testing.T) {
	switch how {
	case "allowed": t.Skip("SKIPPED: this kernel has no IPVS")
	case "skip": t.Run("sub", func(t *testing.T) { t.Log("noise"); t.Skip("no nginx") })
	case "part": t.Log("NOT COMPARED: no xmllint")
	case "fail": t.Error("two owners")
	case "exit": t.Log("last words"); os.Exit(3)
	}
}`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		how, want string
		good      bool
	}{
		{"pass", "1 passed, 0 failed, 0 skipped", true},
		{"allowed", "  this kernel has no IPVS\n      m TestA\n", true},
		{"skip", "unexpected skip in m TestA: no nginx", false},
		{"part", "unexpected skip in m TestA: NOT COMPARED: no xmllint", false},
		{"main", "skip  m ", false},
		{"fail", "two owners", false},
		{"fail", "s  m TestA\n", false}, // among the slowest
		{"exit", "last words", false},
	} {
		cmd := exec.Command("go", "test", "-json", "-vet=off")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOW="+c.how)
		events, err := cmd.Output()
		var out strings.Builder
		r := newReport(&out)
		r.allowed = allowedBy("# no nginx\n\nno IPVS\n")
		r.read(bytes.NewReader(events))
		if good := r.summary(); good != c.good || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s (go test: %v): good is %v, want %v and %q in:\n%s", c.how, err, good, c.good, c.want, &out)
		}
	}
}

func TestBrokenRunFails(t *testing.T) {
	for _, in := range []string{"", `{"Action":"pass","Package":"m","Test":"TestA"}` + "\ngo test: exit status 2\n"} {
		r := newReport(new(strings.Builder))
		if r.read(strings.NewReader(in)); r.summary() {
			t.Errorf("%q counts as a good run", in)
		}
	}
}
