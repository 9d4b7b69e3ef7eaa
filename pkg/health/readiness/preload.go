package readiness

import (
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
)

// needPreloaded checks the modules that PostgreSQL loads at its start, if they are looked for in dir alone.
func (c *check) needPreloaded(dir string, setting func(name string) string) {
	list := setting("shared_preload_libraries")
	if list == "" || !exists(filepath.Join(dir, "plpgsql.so")) || setting("dynamic_library_path") != "$libdir" {
		return
	}
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimPrefix(strings.Trim(name, ` "`), "$libdir/")
		if file := filepath.Join(dir, name); !strings.ContainsAny(name, "/ ") && !exists(file) && !exists(file+".so") {
			c.fault(finding.ProgramMissing, "install it, or remove it from the setting", "shared_preload_libraries names %s, which is not in %s", name, dir)
		}
	}
}
