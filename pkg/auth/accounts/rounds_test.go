package accounts

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNewPasswordsGetMoreRoundsAndOldOnesWork(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, File)
	hash, _ := pbkdf2.Key(sha256.New, "before", []byte("salt"), 200_000, passwordBytes)
	if err := os.WriteFile(path, []byte("old:200000:c2FsdA==:"+base64.StdEncoding.EncodeToString(hash)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Set(dir, "new", "after"); err != nil {
		t.Fatal(err)
	}
	if line, _, _ := find(path, "new"); !strings.HasPrefix(line, "new:600000:") {
		t.Error(line)
	}
	if err := check(path, "old", "before"); err != nil {
		t.Error(err)
	}
}
