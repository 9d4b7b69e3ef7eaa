package agents

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestEndlessHTTPDConfiguration(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "httpd.conf")
	for text, want := range map[string]string{
		"Include fifo\n":      "not a regular file",
		"Include /dev/zero\n": "not a regular file",
		"Define a x\n" + strings.Repeat("Define a ${a}${a}\n", 60): "httpd.conf:21:",
	} {
		os.Remove(dir + "/fifo")
		if err := errors.Join(syscall.Mkfifo(dir+"/fifo", 0o600), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := readHTTPD(file, map[string]string{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: %v", text, err)
		}
	}
}
