package mon

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// A script that was written for another installation is told where its programs are.
func TestMoved(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"ipvsadm", "cat"} {
		if err := os.WriteFile(filepath.Join(bin, name), nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	script := filepath.Join(bin, "alert")
	for text, want := range map[string]string{
		"#!/bin/sh\n # /nowhere/sbin/ipvsadm -C\n/nowhere/sbin/ipvsadm -C; /bin/cat /nowhere/bin/other\n": "[[/nowhere/sbin/ipvsadm " + bin + "/ipvsadm]]",
		"#!/bin/sh\nx=`/nowhere/sbin/ipvsadm -L`\n":                                                       "[[/nowhere/sbin/ipvsadm " + bin + "/ipvsadm]]",
		"#!/bin/sh\nipvsadm -C >/nowhere/ipvsadm\n":                                                       "[]",
		"\x7fELF\n/nowhere/sbin/ipvsadm -C\n":                                                             "[]",
	} {
		if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(moved(script, bin)); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
