package readiness

import (
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// needRunnable checks what an executable file needs in turn: its interpreter or its shared libraries.
func (c *check) needRunnable(file string) {
	if c.here {
		return
	}
	needs := runnable.Read(file)
	if needs.Empty {
		c.fault(finding.ProgramMissing, "install it again", "the program %s is an empty file", file)
	}
	if needs.CRLF {
		c.fault(finding.ProgramMissing, runnable.CRLFRemedy, "%s cannot be run: %s", file, runnable.CRLFCause)
		return
	}
	loader := needs.Loader
	for _, name := range []string{needs.Interpreter, needs.ViaEnv, loader} {
		if name == "" || name == needs.ViaEnv && c.ownPath {
			continue
		}
		if _, err := findProgram(name); err != nil {
			if p := c.provider(name); !c.waits(name, p) && (filepath.IsAbs(name) || !c.waits(name, c.mounter())) {
				c.fault(finding.ProgramMissing, "install it, as on the other nodes", "%s cannot be run: its interpreter %q is missing or not executable", file, name)
			}
			return
		}
	}
	// The loader lists the libraries without running the program. Only the system's own is trusted with that.
	if real := resolve(loader); c.ownLibraries || !strings.HasPrefix(real, "/usr/lib") && !strings.HasPrefix(real, "/lib") {
		return
	}
	if output, ok := c.command(c.ctx, nil, loader, "--list", resolve(file)); !ok && (below(resolve(file), "/usr") || !c.waits(file, c.mounter())) {
		c.fault(finding.ProgramMissing, "install the library, as on the other nodes", "%s cannot be run: %s", file, c.explain(output))
	}
}

var (
	interpreters = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(python|perl|ruby|php|node|nodejs|bash|sh|dash|lua)[\d.]*$`)
	})
	configNames = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^/etc/|\.(conf|cfg|cnf|ini|ya?ml|toml|properties|jar)$`)
	})
)

// needArguments checks the script and the configuration files that a command line names.
func (c *check) needArguments(command []string, as account) {
	for i := 1; i < len(command); i++ {
		path := command[i]
		if strings.HasPrefix(path, "-") {
			_, path, _ = strings.Cut(path, "=")
		}
		switch {
		case strings.ContainsAny(command[i], "<>|;&"):
			return // the rest is for a shell
		case !filepath.IsAbs(path) || strings.ContainsAny(path, "%$\"'`\\*?[{:,"):
		case i == 1 && path == command[i] && interpreters().MatchString(filepath.Base(command[0])):
			c.needAccess(path, c.needPath("script", path), as, mayRead)
		case configNames().MatchString(path):
			c.expectPath("file", path, as)
		}
	}
}

// anything checks a program of the administrator's own.
func (c *check) anything() {
	as := c.needUser(c.param("user", ""))
	// The script starts it in a login shell, and leaves it to that shell to open the logs.
	login := c.script != ""
	c.ownPath, c.ownLibraries = login && as.limited(), login && profileSets(c.param("user", "root"), "LD_LIBRARY_PATH")
	command := strings.Fields(c.param("binfile", "") + " " + c.param("cmdline_options", ""))
	if len(command) > 0 && filepath.IsAbs(command[0]) && c.needProgram(command[0]) {
		c.needAccess(command[0], c.needPath("program", command[0]), as, mayEnter)
		c.needArguments(command, as)
	}
	c.needAccess(c.param("workdir", ""), c.needPath("working directory", c.param("workdir", "")), as, mayEnter)
	for _, log := range []string{c.param("logfile", ""), c.param("errlogfile", "")} {
		if login {
			c.needWritable("log", log, as)
		} else {
			c.needSpace(log)
		}
	}
	c.needSpace(c.param("pidfile", ""))
}

// profileSets reports whether the login shell of a user may set a variable.
func profileSets(name, variable string) bool {
	u, err := user.Lookup(name)
	if err != nil {
		return true
	}
	files, _ := filepath.Glob("/etc/profile.d/*")
	files = append(files, "/etc/profile", "/etc/environment", u.HomeDir+"/.profile", u.HomeDir+"/.bash_profile", u.HomeDir+"/.bashrc")
	return slices.ContainsFunc(files, func(file string) bool { return strings.Contains(readText(file), variable) })
}

// account is the user that a service runs as. Without a credential, nothing is known of its rights.
type account struct {
	name string
	*syscall.Credential
}

// limited reports whether the modes of files apply to the account.
func (a account) limited() bool { return a.Credential != nil && a.Uid != 0 }
