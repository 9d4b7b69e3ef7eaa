package accounts

import (
	"os"
	"path/filepath"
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
		want := Visit{User: "joe", Stamp: Stamp(dir, "joe"), Until: now.Add(time.Hour), ReadOnly: name == "no key"}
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

func FuzzVerify(f *testing.F) {
	dir, want := f.TempDir(), Visit{User: "joe", Until: time.Unix(2, 0), ReadOnly: true}
	ticket, err := want.Ticket(dir)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(ticket)
	f.Add("cm9vdDoyOjpzZXNzaW9u.")
	f.Fuzz(func(t *testing.T, ticket string) {
		if got, err := VerifyVisit(dir, dir, ticket, time.Unix(1, 0)); err == nil && got != want {
			t.Errorf("%q is taken for %+v", ticket, got)
		}
	})
}
