package pcmkimport

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

type file struct {
	path string
	text []byte
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// readRegular reads a key, or a file that the import would write. corosync.conf names the
// key, so it must not be a device or a pipe.
func readRegular(path string) ([]byte, error) {
	if fi, err := os.Stat(path); err == nil && !fi.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	text, err := source.ReadFile(path)
	return []byte(text), err
}

// authkeys returns the key file. The key is derived from Corosync's, so that every
// node arrives at the same one. Where Corosync has none, a file that is already at
// path is kept, or else the key is random.
func (c *conversion) authkeys(path string) file {
	secret := c.corosyncKey()
	if len(secret) == 0 {
		if text, err := readRegular(path); err == nil {
			if _, _, err := authkeys.Load(path); err != nil {
				c.inCorosync(diag.Error, 0, "correct or remove it", "the existing key cannot be used: %v", err)
			}
			return file{path, text}
		}
		secret = []byte(rand.Text())
		c.inCorosync(diag.Warning, 0, "copy "+path+" to the other nodes before you import there", "there is no Corosync key to derive one from, so the new key is random")
	}
	method := "sha256"
	if c.protects("totem.crypto_cipher") {
		method = "aes-gcm"
	}
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte("quorate authkeys"))
	return file{path, fmt.Appendf(nil, "auth 1\n1 %s %x\n", method, mac.Sum(nil))}
}

// protects reports whether crypto_hash or crypto_cipher is in use; secauth implies both.
func (c *conversion) protects(path string) bool {
	v := c.corosync.get(path).text
	return v != "none" && (v != "" || c.on(c.corosync, "totem.secauth"))
}

// corosyncKey returns the key that all nodes share, or nil. One that is not in use
// may differ between them.
func (c *conversion) corosyncKey() []byte {
	if !c.protects("totem.crypto_hash") {
		return nil
	}
	path := c.corosync.get("totem.keyfile")
	if key := c.corosync.get("totem.key").text; key != "" && path.text == "" {
		return []byte(key)
	}
	key, err := readRegular(cmp.Or(path.text, filepath.Join(filepath.Dir(c.corosyncFile), "authkey")))
	if err != nil {
		c.inCorosync(diag.Warning, path.line, "", "Corosync's key cannot be read: %v", err)
	}
	return key
}

// create never replaces a file that another command has made since it was found missing.
func create(f file) error {
	got, err := atomicfile.Once(f.path, 0o600, func() ([]byte, error) { return f.text, nil })
	if err == nil && !bytes.Equal(got, f.text) {
		return fmt.Errorf("%s: %w", f.path, fs.ErrExist)
	}
	return err
}

// writeAll creates all the files or none. One that has its content already is left.
func writeAll(files []file) error {
	var missing []file
	for _, f := range files {
		if !exists(f.path) {
			missing = append(missing, f)
		} else if old, err := readRegular(f.path); err != nil || !bytes.Equal(old, f.text) {
			return exitcode.Errorf(exitcode.Exists, "%s exists with other content: move it away; nothing was written", f.path)
		}
	}
	for i, f := range missing {
		err := os.MkdirAll(filepath.Dir(f.path), 0o755)
		if err == nil {
			err = create(f)
		}
		if err != nil {
			for _, made := range missing[:i] {
				os.Remove(made.path)
			}
			return exitcode.Errorf(exitcode.CantCreate, "%w; nothing was written", err)
		}
	}
	return nil
}
