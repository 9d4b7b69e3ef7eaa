package readiness

import (
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// explainDeath quotes the log of a PostgreSQL replica that is down because its recovery has failed. The agents give no reason.
func (c *check) explainDeath(data string) {
	if !c.role.promotable || c.role.runs || c.Offline || c.shared(data) || exists(filepath.Join(data, "postmaster.pid")) {
		return
	}
	log := c.param("logfile", "")
	for line := range strings.Lines(readText(filepath.Join(data, "current_logfiles"))) {
		if file, ok := strings.CutPrefix(strings.TrimSpace(line), "stderr "); ok {
			if log = file; !filepath.IsAbs(file) {
				log = filepath.Join(data, file)
			}
		}
	}
	if !filepath.IsAbs(log) || c.onClusterStorage(log) {
		return
	}
	if why := recoveryFailure(tailOf(log)); why != "" {
		c.problem(finding.RecoveryFailed, "correct that there, then: quorate resource retry "+c.id, "it has ended, and its log says: %s", why)
	}
}

var (
	recoveryEnded = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`LOG:  startup process \(PID (\d+)\) (exited|was terminated)`)
	})
	fatalLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\[(\d+)\].*?\b((?:FATAL|PANIC):  .*)`) })
)

// recoveryFailure returns the last words of the startup process, if the last run in a log ended with it.
// The FATAL lines of other processes are about single connections, and may quote primary_conninfo.
func recoveryFailure(log string) (why string) {
	said := map[string]string{}
	for line := range strings.Lines(log) {
		if m := fatalLine().FindStringSubmatch(line); m != nil {
			said[m[1]] = m[2]
		} else if m := recoveryEnded().FindStringSubmatch(line); m != nil {
			why = said[m[1]]
		} else if strings.Contains(line, "LOG:  starting PostgreSQL") || strings.Contains(line, "LOG:  database system is ready") {
			why = ""
		}
	}
	return why
}
