package script

import (
	"net"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFullSyslog(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "log")
	if isFull(socket) {
		t.Error("a missing socket is full")
	}
	reader, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if isFull(socket) {
		t.Error("an empty socket is full")
	}
	for err == nil { // each message has its own sender, as with logger
		var fd int
		if fd, err = unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0); err == nil {
			err = unix.Sendto(fd, []byte("x"), unix.MSG_DONTWAIT, &unix.SockaddrUnix{Name: socket})
			_ = unix.Close(fd)
		}
	}
	if !isFull(socket) {
		t.Errorf("not full after %v", err)
	}
}
