package probe

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestEndOfCheckKillsChildren(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := New(Spec{Kind: External, Shell: true, Command: `sleep 100 >"$1" & wait`, Args: [4]string{fifo}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go f(ctx)
	child, err := os.Open(fifo) // returns when the child runs
	cancel()
	if err != nil {
		t.Fatal(err)
	}
	defer child.Close()
	child.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.ReadAll(child); err != nil {
		t.Errorf("the child still runs: %v", err)
	}
}

func TestCommandDoesNotFindItself(t *testing.T) {
	verdict(t, Spec{Kind: External, Shell: true, Command: `grep -q no-such-daemon /proc/$$/cmdline /proc/$$/comm; exit $?`}, "exit status 1")
}

func TestDatagram(t *testing.T) {
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		b := make([]byte, 100)
		for n, from, err := c.ReadFrom(b); err == nil; n, from, err = c.ReadFrom(b) {
			c.WriteTo(b[:n], from)
		}
	}()
	addr := c.LocalAddr().(*net.UDPAddr).AddrPort()
	verdict(t, Spec{Kind: Datagram, Addr: addr, Request: "hi", Receive: "^hi$"}, "")
	verdict(t, Spec{Kind: Datagram, Addr: addr, Request: "ho", Receive: "^hi$"}, "is not in")
	c.Close()
	verdict(t, Spec{Kind: Datagram, Addr: addr}, "connection refused")
}
