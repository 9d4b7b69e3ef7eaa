package program

import (
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// linePatience is how long the guard waits for a line to be written. It may be the last before a reset.
const linePatience = 20 * time.Millisecond

// promptLog is a log that cannot keep the guard from its deadlines, even if its reader or disk hangs.
type promptLog struct{ *bounded.LogQueue }

func newPromptLog(w io.Writer) promptLog {
	bounded.OutliveLogReader()
	return promptLog{bounded.NewLogQueue(w)}
}

func (l promptLog) Write(line []byte) (int, error) {
	if !l.Behind() {
		defer l.Flush(linePatience)
	}
	return l.LogQueue.Write(line)
}

// guardLog returns where the guard writes. If standard error is a file, the guard closes it and
// opens it for each line: the file may be on a file system of the cluster, whose stop kills its
// users, and nothing would be left to stop the node's services if that hit daemon and guard alike.
func guardLog(stderr io.Writer) io.Writer {
	path, err := os.Readlink("/proc/self/fd/2")
	open, errOpen := os.Stderr.Stat()
	if err != nil || errOpen != nil || !open.Mode().IsRegular() {
		return stderr
	}
	if named, err := os.Stat(path); err != nil || !os.SameFile(open, named) {
		return stderr
	}
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return stderr
	}
	defer null.Close()
	// The daemon shares these flags, and would otherwise write over the guard's lines.
	if flags, err := unix.FcntlInt(2, unix.F_GETFL, 0); err == nil {
		_, _ = unix.FcntlInt(2, unix.F_SETFL, flags|unix.O_APPEND)
	}
	if unix.Dup2(int(null.Fd()), 1) != nil || unix.Dup2(int(null.Fd()), 2) != nil {
		return stderr
	}
	return reopened(path)
}

// reopened is a file that is open only while it is written to.
type reopened string

func (path reopened) Write(line []byte) (int, error) {
	f, err := os.OpenFile(string(path), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.Write(line)
}
