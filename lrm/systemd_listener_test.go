package lrm

import "testing"

func TestListenersOnDisk(t *testing.T) {
	for address, want := range map[string]bool{"/srv/db/control": true, "/runner/socket": true, "/run/docker.sock": false, "@abstract": false, "[::]:22": false} {
		if got := (listener{Address: address}).onDisk(); got != want {
			t.Errorf("%s: %t", address, got)
		}
	}
}
