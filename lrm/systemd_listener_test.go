package lrm

import (
	"os"
	"testing"
)

func TestListenersBelowADirectory(t *testing.T) {
	dir, link := t.TempDir(), t.TempDir()+"/link"
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]bool{dir + "/db/control": true, link + "/control": true, dir + "2/control": false,
		"/run/docker.sock": false, "@abstract": false, "[::]:22": false} {
		if got := (listener{Address: address}).below(dir); got != want {
			t.Errorf("%s: %t", address, got)
		}
	}
}
