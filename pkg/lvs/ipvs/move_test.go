package ipvs

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"
)

// An established connection goes on when the address moves to another director, because
// the kernels' sync daemons have told that one of it.
func TestKernelConnectionSurvivesMove(t *testing.T) {
	needIPVS(t)
	ctx := context.Background()
	first := newWorld(t)
	second := &world{t: t, client: first.client, director: newNS(t)}
	server := newNS(t)
	first.cable(server, "back", "10.88.1")
	second.cable(first.client, "qlvs-d", "10.88.10")
	second.cable(server, "back2", "10.88.11")
	first.cable(second.director, "sync", "10.88.12")
	// Of two ways out the kernel would take either.
	in(t, first.client, func() error { return ip([]string{"route", "del", "default", "via", "10.88.10.1"}) })
	in(t, server, func() error { return ip([]string{"route", "del", "default", "via", "10.88.11.1"}) })
	in(t, second.director, func() error {
		if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0); err != nil {
			return err
		}
		return ip([]string{"addr", "add", "10.88.9.1/32", "dev", "lo"}, []string{"route", "add", "10.88.1.2", "via", "10.88.11.2"},
			[]string{"route", "add", "10.88.0.2", "via", "10.88.10.2"})
	})
	in(t, server, func() error {
		l, err := net.Listen("tcp", "10.88.1.2:7")
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = l.Close() })
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				go func() {
					defer c.Close()
					for in := bufio.NewScanner(c); in.Scan(); {
						if _, err := fmt.Fprintln(c, in.Text()); err != nil {
							t.Log(err)
							return
						}
					}
				}()
			}
		}()
		return nil
	})
	table := Table{{Protocol: TCP, Addr: netip.MustParseAddrPort("10.88.9.1:7"), Scheduler: "rr", Destinations: []Destination{dest("10.88.1.2:7", Masq, 1)}}}
	var k Kernel
	in(t, first.director, func() error {
		if err := k.StartDaemon(ctx, SyncDaemon{Role: Master, Interface: "sync", SyncID: 7}); err != nil {
			return err
		}
		return k.Change(ctx, Diff(nil, table, nil)...)
	})
	in(t, second.director, func() error {
		if err := k.StartDaemon(ctx, SyncDaemon{Role: Backup, Interface: "sync-f", SyncID: 7}); err != nil {
			return err
		}
		return k.Change(ctx, Diff(nil, table, nil)...)
	})

	var c net.Conn
	in(t, first.client, func() (err error) {
		c, err = net.DialTimeout("tcp", "10.88.9.1:7", 5*time.Second)
		return err
	})
	defer c.Close()
	answers := bufio.NewReader(c)
	n := 0
	ask := func() error {
		n++
		_ = c.SetDeadline(time.Now().Add(20 * time.Second))
		if _, err := fmt.Fprintln(c, n); err != nil {
			return err
		}
		line, err := answers.ReadString('\n')
		if err == nil && line != fmt.Sprintln(n) {
			err = fmt.Errorf("%d was answered by %q", n, line)
		}
		return err
	}
	known := func() (list []Connection) {
		in(t, second.director, func() (err error) { list, err = k.Connections(ctx); return err })
		return list
	}
	for end := time.Now().Add(60 * time.Second); len(known()) == 0; <-time.After(200 * time.Millisecond) {
		if err := ask(); err != nil {
			t.Fatal(err)
		}
		if time.Now().After(end) {
			t.Fatal("the second director does not learn of the connection")
		}
	}
	in(t, first.client, func() error { return ip([]string{"route", "add", "10.88.9.1", "via", "10.88.10.1"}) })
	in(t, server, func() error { return ip([]string{"route", "add", "10.88.0.2", "via", "10.88.11.1"}) })
	in(t, first.director, func() error {
		return ip([]string{"link", "set", "back", "down"}, []string{"link", "set", "qlvs-c", "down"})
	})
	for range 5 {
		if err := ask(); err != nil {
			t.Fatalf("after the move: %v; the second director knows %+v", err, known())
		}
	}
}
