package halog

import (
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestJournalGetsALineOnce(t *testing.T) {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	defer func(old string) { journalSocket = old }(journalSocket)
	journalSocket = filepath.Join(dir, "dev-log")
	journal, err := net.ListenPacket("unixgram", journalSocket)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := os.Create(filepath.Join(dir, "stream"))
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	fi, _ := stream.Stat()
	st := fi.Sys().(*syscall.Stat_t)
	t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", st.Dev, st.Ino))

	var s Switch
	defer s.Off(time.Second)
	unsent := make(chan Record, 1)
	open := func(facility, socket string, stderr *os.File) bool {
		s.Turn(Open(hacf.Log{Facility: facility}, Options{Syslog: socket, Stderr: stderr, Unsent: func(r Record) { unsent <- r }}))
		return s.Journaled(slog.LevelInfo)
	}
	if open("none", journalSocket, stream) || open("daemon", stream.Name(), stream) || open("daemon", journalSocket, os.Stdin) {
		t.Error("standard error is left out, though only one of the two ways leads to the journal")
	}
	if !open("daemon", journalSocket, stream) || s.Journaled(slog.LevelDebug) {
		t.Error("the journal must get info, but not debug, through syslog")
	}
	journal.Close()
	s.Put(Record{Level: slog.LevelWarn, Text: "kept"})
	if r := <-unsent; r.Text != "kept" {
		t.Errorf("handed back: %+v", r)
	}
}
