package console

import (
	"bufio"
	"encoding/json"
	"html/template"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// feedOf returns a feed from a daemon as the wire has it, which answers a subscription with subscribe.
func feedOf(t *testing.T, subscribe func(*json.Encoder), prepare func(*server)) *feed {
	dir := t.TempDir()
	if err := os.Mkdir(accounts.VisitDir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("unix", filepath.Join(accounts.VisitDir(dir), client.SocketName))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				out := json.NewEncoder(c)
				for s := bufio.NewScanner(c); s.Scan(); {
					if strings.Contains(s.Text(), client.VerbSubscribe) {
						subscribe(out)
					} else {
						out.Encode(client.Response{Status: &client.Status{}})
					}
				}
			}()
		}
	}()
	s, err := newServer(t.Context(), dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	prepare(s)
	return s.feeds.join(visitor{Visit: accounts.Visit{User: "joe"}})
}

func until(t *testing.T, f *feed, what string, ok func(*page) bool) *page {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		if p := f.page.Load(); ok(p) {
			return p
		} else if time.Now().After(end) {
			t.Fatalf("waited in vain for %s: %+v", what, p)
		}
	}
}

// TestRefused: an account that loses its rights sees the refusal, and nothing of what it
// saw before.
func TestRefused(t *testing.T) {
	revoked := make(chan struct{})
	f := feedOf(t, func(out *json.Encoder) {
		select {
		case <-revoked:
		default:
			out.Encode(client.Response{XML: small})
			<-revoked
		}
		out.Encode(client.Response{Code: exitcode.NoPerm, Error: "permission denied: no role"})
	}, func(*server) {})
	old := until(t, f, "the cluster", func(p *page) bool { return len(p.blocks) == 8 })
	close(revoked)
	p := until(t, f, "the refusal", func(p *page) bool { return p.trouble == "permission denied: no role" })
	if n := p.since(old.number); len(p.blocks) != 0 || len(n.Order) != len(lists) || len(n.Order["nodes"]) != 0 || !p.at.IsZero() {
		t.Errorf("with the refusal: %+v, news %+v", p, n)
	}
}

func TestSlowDrawingSkipsToTheNewestState(t *testing.T) {
	const changes = 50
	root, err := cib.ParseText(small, "test")
	if err != nil {
		t.Fatal(err)
	}
	epochs, drawn, resume := make(chan int, changes), make(chan string, changes), make(chan struct{})
	defer close(epochs)
	defer close(resume)
	f := feedOf(t, func(out *json.Encoder) {
		for epoch := range epochs {
			out.Encode(client.Response{XML: string(cib.PrintCompact(cib.WithVersion(root, cib.Version{Epoch: epoch})))})
		}
	}, func(s *server) {
		template.Must(s.tmpl.Funcs(template.FuncMap{"hold": func(version string) string {
			drawn <- version
			<-resume
			return version
		}}).Parse(`{{define "cluster"}}{{hold .Version}}{{end}}`))
	})
	epochs <- 1
	<-drawn
	held := time.Now()
	for epoch := 2; epoch <= changes; epoch++ {
		epochs <- epoch
	}
	until(t, f, "the newest state to be read during a drawing", func(*page) bool {
		now := f.newest()
		return cib.VersionOf(now.root).Epoch == changes && now.asked.After(held)
	})
	resume <- struct{}{}
	if next := <-drawn; next != "0.50" {
		t.Errorf("after version 0.1, %s is drawn", next)
	}
	if p := f.page.Load(); p.blocks["cluster"].html != "0.1" || p.at.IsZero() || p.at.After(held) || !f.beat(p, visitor{}).Behind {
		t.Errorf("the page with %s claims to be from %v after its drawing began", p.blocks["cluster"].html, p.at.Sub(held))
	}
	resume <- struct{}{}
	until(t, f, "a fresh page", func(p *page) bool { return p.blocks["cluster"].html == "0.50" && p.at.After(held) })
}
