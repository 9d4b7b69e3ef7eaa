package agents

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// pgSettingTypes are the endings of configuration files, and of the TLS and Kerberos files that they name.
var pgSettingTypes = []string{".conf", ".crt", ".cer", ".key", ".pem", ".crl", ".keytab"}

// copyPgSettings copies a node's own settings from one data directory to another, with the
// directories and links that the administrator has added.
func copyPgSettings(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return unlessUnreadable(err)
		}
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		data := name == "base" || name == "global" || strings.HasPrefix(name, "pg_") && !strings.Contains(name, ".")
		switch {
		case data && entry.IsDir():
			return fs.SkipDir
		case data:
		case entry.IsDir():
			return os.MkdirAll(target, 0o700)
		case entry.Type() == fs.ModeSymlink:
			return copyLink(source, target)
		case entry.Type().IsRegular() && slices.Contains(pgSettingTypes, filepath.Ext(name)):
			text, err := readNamed(source)
			if err != nil {
				return unlessUnreadable(err)
			}
			return atomicfile.Durable(target, text, 0o600)
		}
		return nil
	})
}

// unlessUnreadable excuses a file that the server's account cannot read, and so does not use.
func unlessUnreadable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

func copyLink(source, target string) error {
	destination, err := os.Readlink(source)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(target); err != nil {
		return err
	}
	return os.Symlink(destination, target)
}
