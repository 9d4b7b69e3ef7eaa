package source

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"
)

// DefaultShadowDir is where copies of the configuration lie unless
// CIB_shadow_dir says otherwise.
const DefaultShadowDir = "/var/lib/pacemaker/cib"

// Local returns the file that commands work on instead of the running cluster,
// or "": the copy that CIB_shadow names, else the file of CIB_file.
func Local() string {
	if name := os.Getenv("CIB_shadow"); name != "" {
		return ShadowFile(name)
	}
	return os.Getenv("CIB_file")
}

// ShadowFile returns the file of a copy of the configuration. A name never leads
// out of the directory of copies.
func ShadowFile(name string) string {
	dir := os.Getenv("CIB_shadow_dir")
	if dir == "" {
		dir = DefaultShadowDir
	}
	return filepath.Join(dir, "shadow."+filepath.Base(name))
}

// FileOption adds -x, which means what CIB_file means.
func FileOption(f *pflag.FlagSet) {
	f.FuncP("xml-file", "x", "work on this `FILE`, as with CIB_file", func(path string) error {
		if path == "" {
			return errors.New("the name of the file is empty")
		}
		return errors.Join(os.Unsetenv("CIB_shadow"), os.Setenv("CIB_file", path))
	})
}
