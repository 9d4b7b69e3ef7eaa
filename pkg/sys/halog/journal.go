package halog

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// journalSocket is where journald takes the lines of syslog; /dev/log links to it.
var journalSocket = "/run/systemd/journal/dev-log"

// sameJournal reports whether a file and a socket of syslog both lead to the journal.
// systemd names its stream in JOURNAL_STREAM, which outlives a redirection.
func sameJournal(f *os.File, socket string) bool {
	if f == nil {
		return false
	}
	fi, err := f.Stat()
	if err != nil {
		return false
	}
	st := fi.Sys().(*syscall.Stat_t)
	target, err := filepath.EvalSymlinks(socket)
	return err == nil && target == journalSocket && os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", st.Dev, st.Ino)
}

// Journaled reports whether a line of this level reaches the journal through syslog, so
// that it would be there twice if it went to [Options.Stderr] too.
func (s *Switch) Journaled(level slog.Level) bool {
	set := s.set.Load()
	return set != nil && set.journal != nil && level >= set.journal.Level()
}

// Off closes the set, and gives each of its sinks this long to write what waits.
func (s *Switch) Off(within time.Duration) {
	if old := s.set.Swap(nil); old != nil {
		old.Close(within)
	}
}
