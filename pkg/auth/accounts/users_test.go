package accounts

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUsers(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, File)
	if err := check(path, "joe", "x"); !errors.Is(err, ErrWrong) || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("without a file: %v", err)
	}
	for user, password := range map[string]string{"joe": "secret", "ann": "other"} {
		if err := Set(dir, user, password); err != nil {
			t.Fatal(err)
		}
	}
	old := Stamp(dir, "joe")
	if err := Set(dir, "joe", "newer"); err != nil {
		t.Fatal(err)
	}
	if now := Stamp(dir, "joe"); old == "" || now == "" || old == now || Stamp(dir, "eve") != "" {
		t.Errorf("the stamp of an account: %q, with another password %q; of no account %q", old, now, Stamp(dir, "eve"))
	}
	for _, c := range []struct {
		user, password string
		ok             bool
	}{{"joe", "newer", true}, {"ann", "other", true}, {"joe", "secret", false}, {"joe", "", false}, {"", "", false}, {"eve", "newer", false}} {
		if err := check(path, c.user, c.password); (err == nil) != c.ok || err != nil && !errors.Is(err, ErrWrong) {
			t.Errorf("%s with %q: %v", c.user, c.password, err)
		}
	}
	if b, err := os.ReadFile(path); err != nil || strings.Contains(string(b), "newer") || strings.Count(string(b), "\n") != 2 {
		t.Errorf("the file: %s %v", b, err)
	}
	for _, name := range []string{"", "a:b", "a b", "#a"} {
		if err := Set(dir, name, "x"); err == nil {
			t.Errorf("the name %q is taken", name)
		}
	}
	if err := Set(dir, "eve", ""); err == nil {
		t.Error("a user that is not there is removed")
	}
	if err := Set(dir, "ann", ""); err != nil {
		t.Error(err)
	}
	if err := check(path, "ann", "other"); !errors.Is(err, ErrWrong) {
		t.Errorf("a removed user: %v", err)
	}
	if err := os.WriteFile(path, []byte("joe:many:x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := check(path, "joe", "x"); err == nil || !strings.Contains(err.Error(), path+":1: ") {
		t.Errorf("a broken line: %v", err)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := check(path, "joe", "x"); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("a readable file: %v", err)
	}
}
