package visit

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/auth/accounts"
)

func TestTicketEnds(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for name, revoke := range map[string]func(dir string) error{
		"another password": func(dir string) error { return accounts.Set(dir, "joe", "other") },
		"no account":       func(dir string) error { return accounts.Set(dir, "joe", "") },
		"no key":           func(dir string) error { return os.Remove(filepath.Join(dir, keyFile)) },
	} {
		dir := t.TempDir()
		if err := accounts.Set(dir, "joe", "secret"); err != nil {
			t.Fatal(err)
		}
		want := Visit{User: "joe", Stamp: accounts.Stamp(dir, "joe"), Until: now.Add(time.Hour), ReadOnly: name == "no key"}
		ticket, err := want.Ticket(dir)
		if got, verr := Verify(dir, dir, ticket, now); err != nil || verr != nil || got != want {
			t.Fatalf("%+v, %v, %v", got, err, verr)
		}
		if _, err := Verify(dir, dir, ticket, want.Until); err == nil {
			t.Error("it outlasts its time")
		}
		if err := revoke(dir); err != nil {
			t.Fatal(err)
		}
		if _, err := Verify(dir, dir, ticket, now); err == nil {
			t.Errorf("it holds with %s", name)
		}
	}
}

func FuzzVerify(f *testing.F) {
	dir, want := f.TempDir(), Visit{User: "joe", Until: time.Unix(2, 0), ReadOnly: true}
	ticket, err := want.Ticket(dir)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(ticket)
	f.Add("cm9vdDoyOjpzZXNzaW9u.")
	f.Fuzz(func(t *testing.T, ticket string) {
		if got, err := Verify(dir, dir, ticket, time.Unix(1, 0)); err == nil && got != want {
			t.Errorf("%q is taken for %+v", ticket, got)
		}
	})
}
