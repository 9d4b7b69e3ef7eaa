package console

import (
	"bufio"
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// TestRefused: an account that loses its rights sees the refusal, and nothing of what it
// saw before.
func TestRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(accounts.VisitDir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("unix", filepath.Join(accounts.VisitDir(dir), client.SocketName))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	revoked := make(chan struct{})
	go func() { // a daemon as the wire has it
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				out := json.NewEncoder(c)
				for s := bufio.NewScanner(c); s.Scan(); {
					if strings.Contains(s.Text(), client.VerbStatus) {
						out.Encode(client.Response{Status: &client.Status{}})
						continue
					}
					select {
					case <-revoked:
					default:
						out.Encode(client.Response{XML: small})
						<-revoked
					}
					out.Encode(client.Response{Code: exitcode.NoPerm, Error: "permission denied: no role"})
				}
			}()
		}
	}()
	s, err := newServer(t.Context(), dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	f := s.feeds.join(visitor{Visit: accounts.Visit{User: "joe"}})
	until := func(what string, ok func(*page) bool) *page {
		t.Helper()
		for end := time.After(time.Minute); ; {
			p := f.page.Load()
			if ok(p) {
				return p
			}
			select {
			case <-p.next:
			case <-end:
				t.Fatalf("%s is not shown: %+v", what, p)
			}
		}
	}
	old := until("the cluster", func(p *page) bool { return len(p.blocks) == 8 })
	close(revoked)
	p := until("the refusal", func(p *page) bool { return p.trouble == "permission denied: no role" })
	if n := p.since(old.number); len(p.blocks) != 0 || len(n.Order) != len(lists) || len(n.Order["nodes"]) != 0 || !p.at.IsZero() {
		t.Errorf("with the refusal: %+v, news %+v", p, n)
	}
}
