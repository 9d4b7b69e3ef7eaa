package doctor

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// logTail is how much of the end of a server's log is read.
const logTail = 32 << 10

// standby quotes why a PostgreSQL standby with a negative score does not replicate. The agents
// do not say, so this needs the log that the server names when logging_collector is on.
func (in inspector) standby(r pengine.Resource, n pengine.Node, params map[string]string) {
	if r.Type() != "pgsqlms" && r.Type() != "pgsql" || !n.OK() || !strings.HasPrefix(n.Attrs()["master-"+r.XMLID()], "-") {
		return
	}
	data := cmp.Or(params["datadir"], params["pgdata"], "/var/lib/pgsql/data")
	for line := range strings.Lines(tail(filepath.Join(data, "current_logfiles"))) {
		path, ok := strings.CutPrefix(strings.TrimSpace(line), "stderr ")
		if !ok {
			continue
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(data, path)
		}
		if why := replicationError(tail(path)); why != "" {
			in.Findings.Add(finding.StandbyLogsError, r.XMLID(), in.Name, fmt.Sprintf("%.300s", why), path)
		}
	}
}

// tail returns the end of a file, or "" if it cannot be read.
func tail(path string) string {
	f, err := bounded.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	_, _ = f.Seek(-logTail, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(io.LimitReader(f, logTail))
	return string(text)
}

// replicationError returns the last error of the WAL receiver in a log, unless streaming began
// or the server was stopped after it. Other lines are never quoted, because they may hold queries or passwords.
func replicationError(log string) (why string) {
	starts := []string{"could not connect to the primary", "could not receive data from WAL stream", "could not start WAL streaming", "database system identifier differs", "highest timeline"}
	for line := range strings.Lines(log) {
		_, message, _ := strings.Cut(line, "FATAL:  ")
		switch {
		case slices.ContainsFunc(starts, func(s string) bool { return strings.HasPrefix(message, s) }):
			why = strings.Join(strings.Fields(message), " ")
		case strings.Contains(line, "LOG:  started streaming WAL"), strings.HasSuffix(line, " shutdown request\n"):
			why = ""
		}
	}
	return why
}
