package accounts

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestTicketEnds(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for name, revoke := range map[string]func(dir string) error{
		"another password": func(dir string) error { return Set(dir, "joe", "other") },
		"no account":       func(dir string) error { return Set(dir, "joe", "") },
		"no key":           func(dir string) error { return os.Remove(filepath.Join(dir, keyFile)) },
	} {
		dir := t.TempDir()
		if err := Set(dir, "joe", "secret"); err != nil {
			t.Fatal(err)
		}
		want := Visit{User: "joe", Stamp: Stamp(dir, "joe"), Until: now.Add(time.Hour)}
		ticket, err := want.Ticket(dir)
		if got, verr := VerifyVisit(dir, dir, ticket, now); err != nil || verr != nil || got != want {
			t.Fatalf("%+v, %v, %v", got, err, verr)
		}
		if _, err := VerifyVisit(dir, dir, ticket, want.Until); err == nil {
			t.Error("it outlasts its time")
		}
		if err := revoke(dir); err != nil {
			t.Fatal(err)
		}
		if _, err := VerifyVisit(dir, dir, ticket, now); err == nil {
			t.Errorf("it holds with %s", name)
		}
	}
}

// TestLinks: the list has exactly the links that hold, and each ends by itself.
func TestLinks(t *testing.T) {
	dir, now := t.TempDir(), time.Unix(1_000_000, 0)
	if err := Set(dir, "joe", "secret"); err != nil {
		t.Fatal(err)
	}
	joe, tickets := Visit{User: "joe", Stamp: Stamp(dir, "joe")}, map[string]string{}
	for note, maker := range map[string]Visit{"revoked": joe, "password": joe, "expires": {User: "root"}} {
		var err error
		if tickets[note], err = NewLink(dir, maker, LinkRequest{time.Hour, note}, now); err != nil {
			t.Fatal(err)
		}
	}
	listed := func(note string) (Link, bool) {
		list := Links(dir, dir, now)
		i := slices.IndexFunc(list, func(l Link) bool { return l.Note == note })
		if v, err := VerifyVisit(dir, dir, tickets[note], now); (err == nil) != (i >= 0) || err == nil && !v.ReadOnly {
			t.Fatalf("%s: %+v, %v, but the list is %v", note, v, err, list)
		} else if err != nil {
			return Link{}, false
		}
		return list[i], true
	}
	ends := func(note string, end func(Link) error) {
		if l, ok := listed(note); !ok || end(l) != nil {
			t.Fatalf("%s has ended with another one, or cannot be ended", note)
		}
		if _, ok := listed(note); ok {
			t.Errorf("%s holds", note)
		}
	}
	ends("revoked", func(l Link) error { return l.Revoke(dir) })
	ends("password", func(Link) error { return Set(dir, "joe", "other") })
	ends("expires", func(l Link) error { now = l.Until; return nil })
	if left, _ := os.ReadDir(filepath.Join(dir, linksDir)); len(left) > 0 {
		t.Errorf("expired links stay: %v", left)
	}
}

func FuzzVerify(f *testing.F) {
	dir := f.TempDir()
	ticket, err := NewLink(dir, Visit{User: "joe"}, LinkRequest{Length: time.Second}, time.Unix(1, 0))
	if err != nil {
		f.Fatal(err)
	}
	want := Visit{User: "joe", Until: time.Unix(2, 0), ReadOnly: true, Link: Links(dir, dir, time.Unix(1, 0))[0].ID}
	f.Add(ticket)
	f.Add("cm9vdDoyOjpzZXNzaW9u.")
	f.Fuzz(func(t *testing.T, ticket string) {
		if got, err := VerifyVisit(dir, dir, ticket, time.Unix(1, 0)); err == nil && got != want {
			t.Errorf("%q is taken for %+v", ticket, got)
		}
	})
}
