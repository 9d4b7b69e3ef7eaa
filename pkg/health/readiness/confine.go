package readiness

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/finding"
)

// confined calls f, which runs a program that may write, in a sandbox with the links that the
// predecessors would make. It reports whether f was called: without a sandbox, f runs only if
// nothing that it creates can be in the way of a predecessor.
func (c *check) confined(what string, f func()) bool {
	s := sandbox{runDir: c.RunDir}
	for _, r := range c.resources {
		if r.directory != "" {
			s.directories = append(s.directories, r.directory, c.mountPoint(r))
		}
	}
	err := s.run(func() {
		for _, p := range c.absent {
			if p.link != "" {
				_ = os.Symlink(p.op.Params["target"], p.link)
			}
		}
		for name, value := range c.op.Params {
			if strings.Contains(name, "log") && filepath.IsAbs(value) {
				blank(value)
			}
		}
		for _, log := range c.logs {
			blank(log)
			walk(log, 1, func(path string, _ fs.DirEntry) bool {
				blank(path)
				return true
			})
		}
		f()
	})
	if err == nil {
		c.sandbox = &s
		return true
	}
	c.sandbox = nil
	if c.waits(what, c.firstAbsent(func(p *resource) bool { return p.opaque() || p.link != "" })) {
		return false
	}
	f()
	return true
}

// mountPoint returns the name under which the kernel lists a resource's directory. It does not
// look into a mount, whose server may be dead.
func (c *check) mountPoint(r *resource) string {
	if _, mounted := c.host.mounts[r.directory]; mounted {
		return r.directory
	}
	return resolve(r.directory)
}

// test is [check.command] for a service's own program. One that may not be run counts as a success.
func (c *check) test(ctx context.Context, as *syscall.Credential, args ...string) (output string, ok bool) {
	ok = true
	c.confined("the configuration", func() { output, ok = c.command(ctx, as, args...) })
	return output, ok
}

// unseen reports whether the last sandbox lacked a path, so that a failure in it proves nothing.
func (c *check) unseen(what, path string) bool {
	if c.sandbox == nil || !filepath.IsAbs(path) {
		return false
	}
	real := resolve(path)
	if i := slices.IndexFunc(c.sandbox.blind, func(dir string) bool { return below(path, dir) || below(real, dir) }); i >= 0 {
		c.unknown(finding.NotCheckable, "%s needs %s, which checks keep away from", what, c.sandbox.blind[i])
		return true
	}
	if st, err := os.Stat(path); err == nil && st.Mode().IsRegular() && st.Mode()&0o111 == 0 && st.Size() > scratchSize/4 {
		c.unknown(finding.NotCheckable, "%s may write to %s, which is too large for a check", what, path)
		return true
	}
	return false
}
