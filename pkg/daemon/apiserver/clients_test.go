package apiserver

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/client"
	limit "github.com/quorate/quorate/pkg/config/limits"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestLimitsOfClients(t *testing.T) {
	dir := t.TempDir()
	ln, err := listen(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	s := &listener{ln: ln, log: slog.New(slog.DiscardHandler), handle: func(_ context.Context, _ Caller, _ *client.Request, reply func(*client.Response) error) error {
		return reply(&client.Response{})
	}}
	go s.accept(t.Context(), s.ln)
	var first *client.Client
	for i := range limit.ClientsPerProcess + 1 {
		c, err := client.Dial(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if i == 0 {
			first = c
		}
		if _, err = c.Do(t.Context(), &client.Request{Verb: client.VerbCIB}); (exitcode.Of(err) == exitcode.TempFail) != (i == limit.ClientsPerProcess) {
			t.Fatalf("connection %d: %v", i, err)
		}
	}
	if _, err := s.clients.enter(Caller{known: true, PID: -1}); err != nil {
		t.Errorf("another process: %v", err)
	}
	_, err = first.Do(t.Context(), &client.Request{Verb: client.VerbEdit, Edit: make([]byte, limit.RequestBytes)})
	if exitcode.Of(err) != exitcode.DataErr {
		t.Errorf("a large request: %v", err)
	}
}

func TestAccountsLeaveRoomForRoot(t *testing.T) {
	var clients clientCount
	admitted := 0
	for account := range limit.Clients {
		for pid := range limit.ClientsPerAccount + 1 {
			who := Caller{known: account%2 == 0, remote: account%2 == 1, uid: 4_000_000, User: fmt.Sprint("user", account), PID: pid}
			if _, err := clients.enter(who); err == nil {
				admitted++
			}
		}
		if account == 0 && admitted != limit.ClientsPerAccount {
			t.Errorf("one account has %d connections", admitted)
		}
	}
	if _, err := clients.enter(Caller{known: true}); err != nil || admitted != limit.UnprivilegedClients {
		t.Errorf("root beside %d others: %v", admitted, err)
	}
}

func TestIdleAndLargeRequestsOfAccounts(t *testing.T) {
	s := &listener{log: slog.New(slog.DiscardHandler), idle: time.Millisecond, handle: func(_ context.Context, _ Caller, _ *client.Request, reply func(*client.Response) error) error {
		return reply(&client.Response{})
	}}
	connect := func(who Caller) net.Conn {
		near, far := net.Pipe()
		go s.session(t.Context(), far, who)
		t.Cleanup(func() { near.Close() })
		return near
	}
	joe := Caller{remote: true, User: "joe"}
	for _, sent := range []string{"", `{"verb":`, `{"verb":"cib"}` + "\n"} { // it says nothing, does not finish, or does not listen
		near, far := net.Pipe()
		go near.Write([]byte(sent))
		s.session(t.Context(), far, joe) // returns once the connection is dropped
	}
	s.idle = time.Hour
	large := `{"verb":"cib","node":"` + strings.Repeat("x", 2*smallRequest)
	if _, err := io.WriteString(connect(joe), large); err != nil {
		t.Fatal(err)
	}
	for who, want := range map[Caller]int{joe: exitcode.TempFail, {known: true}: 0} {
		c := connect(who)
		var answer client.Response
		if _, err := io.WriteString(c, large+"\"}\n"); err != nil || json.NewDecoder(c).Decode(&answer) != nil || answer.Code != want {
			t.Errorf("a second large request of %+v: %v, %+v", who, err, answer)
		}
	}
}

func TestSocketIsPrivateFromTheStart(t *testing.T) {
	dir := t.TempDir()
	ln, err := listen(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	if fi, err := os.Stat(filepath.Join(dir, client.SocketName)); err != nil || fi.Mode()&0o117 != 0 {
		t.Errorf("%v, %v", fi.Mode(), err)
	}
}
