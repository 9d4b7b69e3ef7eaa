package authkeys

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

func TestParse(t *testing.T) {
	seedrow.Shows(t, "002-041", "002-043")
	keys, ds, err := Parse(strings.NewReader("# remark\n\n auth 2\r\n1 crc\n 2  SHA1\tHI!#x\n3 md5 Hello!\n4 sha256 s\n15 aes-gcm t\n"), "k")
	if err != nil {
		t.Fatal(err)
	}
	want := &link.Keys{Sign: 2, ByID: map[int]link.Key{
		1: {Method: link.CRC}, 2: {Method: link.SHA1, Secret: []byte("HI!#x")}, 3: {Method: link.MD5, Secret: []byte("Hello!")},
		4: {Method: link.SHA256, Secret: []byte("s")}, 15: {Method: link.AESGCM, Secret: []byte("t")},
	}}
	if !reflect.DeepEqual(keys, want) {
		t.Errorf("%+v", keys)
	}
	if len(ds) != 1 || ds[0].Line != 4 || !strings.Contains(ds[0].Text, "crc") {
		t.Errorf("remarks %v", ds)
	}
	if err := keys.Validate(); err != nil {
		t.Error(err)
	}
}

func TestRefused(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "k: error: Missing auth directive in keyfile"},
		{"1 crc", "k: error: Missing auth directive in keyfile"},
		{"auth 16\n1 crc", "k:1: error: Invalid authnum [16]"},
		{"auth x\n1 crc", "k:1: error: Invalid authnum [x]"},
		{"auth\n1 crc", "k:1: error: Auth line [auth] is invalid."},
		{"auth 1\n2 crc", "k:1: error: Auth Key [1] not found in keyfile"},
		{"1 sha1 a\nauth 1", "k:2: error: The auth directive must come before key 1 (line 1)"},
		{"auth 1\n1 rot13 a", "k:2: error: Invalid authtype [ro...]"},
		{"auth 1\n1 crc key", "k:2: error: Auth Key [1]: method crc doesn't use a key"},
		{"auth 1\n1 sha1", "k:2: error: Auth Key [1]: method sha1 requires a key"},
		{"auth 1\n1", "k:2: error: Auth line [1] is invalid."},
	} {
		keys, _, err := Parse(strings.NewReader(c.text), "k")
		if err == nil || keys != nil || !strings.HasPrefix(err.Error(), c.want) || !errors.Is(err, ErrConfig) {
			t.Errorf("%q: %v\nwant %s", c.text, err, c.want)
		}
		// One line, and the closing sentence that users know.
		if err != nil && (strings.Count(err.Error(), "\n") != 1 || !strings.HasSuffix(err.Error(), "Authentication configuration error.")) {
			t.Errorf("%q: %v", c.text, err)
		}
	}
}

// TestSecretsStaySecret sees that no message repeats what may be a key.
func TestSecretsStaySecret(t *testing.T) {
	for _, text := range []string{"auth 1\n1 hunter22 x", "auth hunter22", "hunter22", "auth 1\n1 sha7 hunter22 hunter22", "auth 1\n1 crc hunter22"} {
		if _, _, err := Parse(strings.NewReader(text), "k"); err == nil || strings.Contains(err.Error(), "hunter22") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestLoad(t *testing.T) {
	seedrow.Shows(t, "001-004", "001-013", "002-044")
	path := filepath.Join(t.TempDir(), "authkeys")
	_, _, err := Load(path)
	if err == nil || !strings.HasPrefix(err.Error(), "Cannot open keyfile ["+path+"].  Stop. It does not exist; docs/examples/authkeys is a sample") {
		t.Errorf("missing: %v", err)
	}
	if err := os.WriteFile(path, []byte("auth 1\n1 sha1 x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for mode, ok := range map[os.FileMode]bool{0o600: true, 0o400: true, 0o644: false, 0o640: false, 0o604: false, 0o620: false} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		keys, _, err := Load(path)
		if ok != (err == nil) || ok != (keys != nil) {
			t.Errorf("mode %o: %v", mode, err)
		}
		if !ok && (!strings.HasPrefix(err.Error(), "Bad permissions on keyfile ["+path+"], 600 recommended.") || !strings.Contains(err.Error(), "run chmod 600 "+path)) {
			t.Errorf("mode %o: %v", mode, err)
		}
	}
	if _, _, err := Load(filepath.Dir(path)); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("a directory: %v", err)
	}
}

// TestSeeds reads the files of the published articles; one has a blank line
// between auth and key.
func TestSeeds(t *testing.T) {
	seedrow.Shows(t, "002-041", "003-024", "004-021")
	for _, c := range []struct {
		file     string
		from, to int
		keys     int
		method   link.Method
	}{
		{"001_3553bd9d2e3fcb2e.txt", 69, 71, 1, link.CRC},
		{"002_ac3856f4faba6fe5.txt", 398, 404, 3, link.CRC},
		{"003_6e572dc9cfb0c729.txt", 150, 152, 1, link.SHA1},
		{"004_88771bb465850c8b.txt", 77, 78, 1, link.CRC},
	} {
		raw, err := os.ReadFile(filepath.Join("..", "..", "..", "..", "shared", "seeds", c.file))
		if err != nil {
			t.Skipf("SKIPPED: the published articles are not here: %v", err)
		}
		keys, _, err := Parse(strings.NewReader(strings.Join(strings.Split(string(raw), "\n")[c.from-1:c.to], "\n")), c.file)
		if err != nil {
			t.Errorf("%s: %v", c.file, err)
			continue
		}
		if len(keys.ByID) != c.keys || keys.Sign != 1 || keys.ByID[1].Method != c.method {
			t.Errorf("%s: %+v", c.file, keys)
		}
	}
}

// TestSample sees that what we ship is accepted without a remark.
func TestSample(t *testing.T) {
	seedrow.Shows(t, "004-005")
	f, err := os.Open("../../../" + Sample)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if keys, ds, err := Parse(f, Sample); err != nil || len(ds) != 0 || keys.ByID[1].Method != link.SHA256 {
		t.Errorf("%v, %v, %v", keys, ds, err)
	}
}

// FuzzParse looks for panics and for accepted keys that the links refuse.
func FuzzParse(f *testing.F) {
	f.Add("auth 1\n\n1 sha1 x\n2 crc\n#y")
	f.Add("auth 0\n0 aes-gcm \xff")
	f.Fuzz(func(t *testing.T, text string) {
		keys, _, err := Parse(strings.NewReader(text), "k")
		if err == nil {
			err = keys.Validate()
			if err != nil {
				t.Error(err)
			}
		}
	})
}

// TestFormsOfHeartbeat3 reads files with which the daemon of Heartbeat 3.0.6 starts.
func TestFormsOfHeartbeat3(t *testing.T) {
	for text, want := range map[string]string{
		"auth 1\n1 sha1 (stdin)= 0123abcd\n":   "(stdin)= 0123abcd",
		"auth 1\n1 md5 0123abcd  -\n":          "0123abcd -",
		"auth 1 # now\n1 sha1 a # since May\n": "a",
		"auth 1#now\n1 sha1 #a#b\n":            "#a#b",
		"auth1\n1sha1 a\n":                     "a",
		"auth 1 2\n1 sha1 a":                   "a",
		"auth 0\n0 sha1 a\n":                   "a",
		"auth 1\n1 sha1 a\nauth 2\n2 md5 b\n":  "b",
		"auth 1\n1 sha1 a\n1 md5 b\n":          "b",
	} {
		keys, _, err := Parse(strings.NewReader(text), "k")
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := string(keys.ByID[keys.Sign].Secret); got != want {
			t.Errorf("%q signs with %q, want %q", text, got, want)
		}
	}
}

// Every node must derive the same key from the same file, whichever release it runs.
func TestKeyKeepsItsBytes(t *testing.T) {
	keys, _, err := Parse(strings.NewReader("\ufeffauth 1 # B\xfcro\r\n1 sha1 gr\xfcn-\xd6\xd0 # B\xfcro\r\n"), "authkeys")
	if err != nil || string(keys.ByID[1].Secret) != "gr\xfcn-\xd6\xd0" {
		t.Errorf("%+v, %v", keys, err)
	}
}
