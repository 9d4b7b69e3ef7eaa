package runnable

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for text, want := range map[string]string{
		"#!/bin/sh\n":              "",
		"#!/bin/sh\necho \r\n":     "",
		"#!/usr/bin/env sh\n":      "",
		"#!/bin/cat -u\r\n":        "",
		"":                         "empty file",
		"#!/bin/sh\r\n":            "CRLF",
		"#!/bin/sh -e\r\n":         "CRLF",
		"#!/usr/bin/env sh\r\n":    "CRLF",
		"#!/no/such\n":             `interpreter "/no/such"`,
		"#!/usr/bin/env no-such\n": `interpreter "no-such"`,
	} {
		file := filepath.Join(t.TempDir(), "p")
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := Check(file, "PATH=/usr/bin:/bin"); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: want %q, got %v", text, want, err)
		}
	}
}

func FuzzInterpreter(f *testing.F) {
	f.Add("#!/usr/bin/env sh\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		if program, _ := interpreterOf(text); strings.ContainsAny(program, " \n") {
			t.Errorf("the interpreter is %q", program)
		}
	})
}
