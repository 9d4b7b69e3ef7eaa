package agents

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// rejoinAction is the action of the process that looks after a standby until it replicates. It
// makes a new copy beside the data if one is needed, and never touches the data itself, so no
// operation waits for it and it can be killed at any moment. A monitor then fails, and the start
// that follows exchanges the directories.
const rejoinAction = "rejoin"

// The directories in PGDATA.rejoin.
const (
	partialCopy = "partial" // being written or removed; never used
	readyCopy   = "ready"   // complete and on the disk
	oldData     = "old-"    // and a number
)

func (s pgServer) aside(name ...string) string {
	return filepath.Join(append([]string{s.data() + ".rejoin"}, name...)...)
}

func (s pgServer) rejoinPidFile() string { return stateFileIn(s.request, "pgsqlms-rejoin") }

// reportFile holds the exit code and the reason that the process wants the monitor to give.
func (s pgServer) reportFile() string { return stateFileIn(s.request, "pgsqlms-report") }

func (s pgServer) report(rc int, format string, args ...any) error {
	return writeState(s.reportFile(), fmt.Sprintf("%d ", rc)+fmt.Sprintf(format, args...))
}

func (s pgServer) beginRejoin() error {
	if pid, err := pidOf(s.rejoinPidFile()); err != nil || pid > 0 {
		return err
	}
	if err := s.endRejoin(context.Background()); err != nil {
		return err
	}
	p, err := s.detached(rejoinAction)
	if err != nil {
		return err
	}
	if err := writeState(s.rejoinPidFile(), strconv.Itoa(p.Pid)); err != nil {
		_ = p.Kill()
		return err
	}
	return p.Release()
}

// endRejoin kills the process and its pg_basebackup.
func (s pgServer) endRejoin(ctx context.Context) error {
	file := s.rejoinPidFile()
	var err error
	if !until(ctx, 10*time.Second, 10*time.Millisecond, func() bool {
		var leader int
		leader, err = pidOf(file)
		left := orphansOf(file)
		if leader > 0 {
			left = append(left, leader)
		}
		for _, pid := range left {
			_ = unix.Kill(pid, unix.SIGKILL) // gone already is as good
		}
		return len(left) == 0
	}) {
		return errors.New("the copy of the primary does not end although killed")
	}
	return errors.Join(err, dropState(file), dropState(s.reportFile()))
}

// superviseRejoin is the part of a standby's monitor that concerns replication.
func (s pgServer) superviseRejoin(ctx context.Context) error {
	pid, err := pidOf(s.rejoinPidFile())
	if err != nil {
		return err
	}
	if pid == 0 {
		switch local, err := s.standby(ctx); {
		case err != nil && !errors.Is(err, errReplaying):
			return &specError{rc: ocfDegraded, msg: fmt.Sprintf("the position of this standby is unknown, which holds up an election: %v", err)}
		case local.streaming:
			return nil
		}
		return s.beginRejoin()
	}
	text, reported, err := readState(s.reportFile())
	if !reported {
		return err
	}
	code, reason, _ := strings.Cut(text, " ")
	if code == strconv.Itoa(ocfErrGeneric) {
		return errors.New(reason)
	}
	return &specError{rc: ocfDegraded, msg: reason}
}

// primaryPatience is how long a primary may be missing before that is reported. A failover takes less.
const primaryPatience = time.Minute

// rejoin is the process. It ends when the server replicates, or is no standby any more.
func (s pgServer) rejoin(ctx context.Context) error {
	const look = time.Second
	var previous pgStandby
	answered := time.Now()
	for pause, retry := time.Duration(0), look; sleep(ctx, pause) == nil; {
		pause = look
		local, err := s.standby(ctx)
		if errors.Is(err, errReplaying) {
			continue
		} else if err != nil {
			return err
		}
		replicates, err := s.rejoinStep(ctx, previous, local)
		missing := errors.Is(err, errNoPrimary)
		if previous = local; !missing {
			answered = time.Now()
		}
		switch {
		case replicates:
			return s.asOwner(s.prune)
		case err == nil:
		case missing && local.streaming && time.Since(answered) > primaryPatience:
			return nil
		case missing && time.Since(answered) < primaryPatience:
			err = dropState(s.reportFile())
		case missing:
			err = s.report(ocfDegraded, "does not replicate: %v", err)
		default:
			retry = min(2*retry, 5*time.Minute) // each attempt may be a whole copy, which loads the primary
			pause, err = retry, s.report(ocfDegraded, "cannot rejoin: %v", err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rejoinStep judges the server by two successive looks at it, and lets it replicate or has a copy made.
func (s pgServer) rejoinStep(ctx context.Context, previous, local pgStandby) (replicates bool, err error) {
	p, err := s.primary(ctx)
	if err != nil {
		return false, err
	}
	// A server that lacks WAL also counts as streaming for a moment at each attempt.
	if local.at != previous.at || local.streaming && previous.streaming {
		p.oldestWAL = 0
	}
	switch why, err := superseded(local.pgLineage, p); {
	case err != nil:
		return false, err
	case why != "":
		return false, s.provideCopy(ctx, p, why)
	}
	return local.streaming && previous.streaming && local.at.timeline == p.at.timeline, errors.Join(s.openGate(), dropState(s.reportFile()))
}

// lowerScore puts data that may be outdated behind every standby that replicates. A former primary would keep
// the highest score until the new primary's next monitor, and for good if that dies first. The
// score stays positive, as it may be the only one that can then begin an election.
func (s pgServer) lowerScore(ctx context.Context) error {
	score := []string{"crm_master", "--lifetime", "forever", "--quiet"}
	out, _ := s.command(ctx, append(score, "--get-value")...) // it fails where there is none
	if n, _ := strconv.Atoi(strings.TrimSpace(out)); n <= 1 {
		return nil
	}
	_, err := s.command(ctx, append(score, "--update", "1")...)
	return err
}

// provideCopy sees to it that a copy of the primary is ready, and then asks for the restart.
func (s pgServer) provideCopy(ctx context.Context, p pgPrimary, why string) error {
	if err := s.lowerScore(ctx); err != nil {
		return err
	}
	if !s.copyOf(ctx, p) {
		if err := s.asOwner(s.prepareCopy); err != nil {
			return err
		}
		if err := s.checkRoom(ctx); err != nil {
			return err
		}
		if err := s.report(ocfDegraded, "copying the primary, then rejoining by itself: %s", why); err != nil {
			return err
		}
		return s.copyPrimary(ctx) // the next step judges the copy, and the primary again
	}
	return s.report(ocfErrGeneric, "restarting on a new copy of the primary; the old data goes to %s, remove it when not needed: %s", s.nextOld(), why)
}

// copyOf reports whether a complete copy is there that belongs to the past of this primary.
func (s pgServer) copyOf(ctx context.Context, p pgPrimary) bool {
	if !exists(s.aside(readyCopy)) {
		return false
	}
	ready, err := s.stored(ctx, s.aside(readyCopy))
	return err == nil && ready.system == p.system && ready.leadsTo(p.pgLineage)
}

// prepareCopy checks that a copy could take the place of the data, and removes earlier attempts.
func (s pgServer) prepareCopy() error {
	if err := os.Mkdir(s.aside(), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: let %s write to %s", err, s.str("system_user"), filepath.Dir(s.data()))
	}
	var data, wal, aside unix.Stat_t
	tablespaces, err := os.ReadDir(s.data("pg_tblspc"))
	if err := errors.Join(err, unix.Lstat(s.data(), &data), unix.Lstat(s.data("pg_wal"), &wal), unix.Stat(s.aside(), &aside)); err != nil {
		return err
	}
	plain := func(st unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR && st.Dev == aside.Dev }
	if !plain(data) || !plain(wal) || len(tablespaces) > 0 {
		return fmt.Errorf("%s or its pg_wal is a link or a mount point, or there are tablespaces: rebuild this server by hand", s.data())
	}
	return s.discard(readyCopy)
}

// discard removes a directory under a name that says it is incomplete, and any earlier one of that name.
func (s pgServer) discard(name string) error {
	if err := os.RemoveAll(s.aside(partialCopy)); err != nil || !exists(s.aside(name)) {
		return err
	}
	if err := moveDurably(s.aside(name), s.aside(partialCopy)); err != nil {
		return err
	}
	return os.RemoveAll(s.aside(partialCopy))
}

func (s pgServer) checkRoom(ctx context.Context) error {
	server, err := s.source(ctx, queryOptions)
	if err != nil {
		return err
	}
	f, err := s.query(ctx, server, 1, "select sum(pg_database_size(oid)) from pg_database")
	if err != nil {
		return err
	}
	size, err := strconv.ParseUint(f[0], 10, 64)
	var disk unix.Statfs_t
	if err := errors.Join(err, unix.Statfs(s.aside(), &disk)); err != nil {
		return err
	}
	// The margin is for the WAL that is written during the copy.
	if need, free := size+size/10+64<<20, disk.Bavail*uint64(disk.Bsize); free < need {
		return fmt.Errorf("a copy needs %d MB and %d MB are free: make room, or remove old data from %s", need>>20, free>>20, s.aside())
	}
	return nil
}

func (s pgServer) copyPrimary(ctx context.Context) error {
	args, err := s.source(ctx, "")
	if err != nil {
		return err
	}
	// With a slot, pg_basebackup would acknowledge commits as a synchronous standby.
	args = append(args, "--pgdata="+s.aside(partialCopy), "--wal-method=stream", "--no-slot", "--checkpoint=fast", "--no-password")
	if rate := s.num("max_rate"); rate > 0 {
		args = append(args, fmt.Sprint("--max-rate=", rate))
	}
	if _, err := s.tool(ctx, "pg_basebackup", args...); err != nil {
		return fmt.Errorf("the copy has failed and will be repeated: %w", err)
	}
	return s.asOwner(func() error { return moveDurably(s.aside(partialCopy), s.aside(readyCopy)) })
}

// adoptCopy puts a ready copy in the place of the data, if a primary proves once more that the
// data is outdated. No server may be running.
func (s pgServer) adoptCopy(ctx context.Context) error {
	if !exists(s.aside(readyCopy)) {
		return nil
	}
	// If there is no data, an earlier start was interrupted between the two moves.
	if exists(s.data()) {
		why, err := s.outdated(ctx)
		if err != nil {
			s.info("the copy in %s is not used: %v", s.aside(readyCopy), err)
			return nil
		}
		old := s.nextOld()
		if err := s.carrySettings(); err != nil {
			return err
		}
		if err := s.asOwner(func() error { return moveDurably(s.data(), old) }); err != nil {
			return err
		}
		fmt.Fprintf(s.Stderr, "WARNING: %s is replaced with a copy of the primary and kept as %s: %s\n", s.data(), old, why)
	}
	return s.asOwner(func() error { return moveDurably(s.aside(readyCopy), s.data()) })
}

// outdated returns why the ready copy is to replace the data, or an error if it is not.
func (s pgServer) outdated(ctx context.Context) (string, error) {
	local, err := s.stored(ctx, s.data())
	if err != nil {
		return "", err
	}
	p, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	switch why, err := superseded(local.pgLineage, p); {
	case err != nil:
		return "", err
	case why == "":
		return "", errors.New("the data can follow the primary")
	case !s.copyOf(ctx, p):
		return "", errors.New("it cannot follow the present primary")
	default:
		return why, nil
	}
}

// carrySettings gives the copy this node's own configuration, and makes it a standby's.
func (s pgServer) carrySettings() error {
	return s.asOwner(func() error {
		if err := copyPgSettings(s.data(), s.aside(readyCopy)); err != nil {
			return err
		}
		return atomicfile.Durable(s.aside(readyCopy, "standby.signal"), nil, 0o600)
	})
}

func moveDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	for _, dir := range []string{filepath.Dir(to), filepath.Dir(from)} {
		f, err := os.Open(dir)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// oldNumbers returns the numbers of the old data directories in ascending order.
func (s pgServer) oldNumbers() (numbers []int) {
	dirs, _ := filepath.Glob(s.aside(oldData + "*")) // pgCheck allows no pattern in the path
	for _, dir := range dirs {
		if n, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), oldData)); err == nil {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

func (s pgServer) nextOld() string {
	return s.aside(fmt.Sprint(oldData, slices.Max(append(s.oldNumbers(), 0))+1))
}

// prune removes copies that were not needed after all, and the old data beyond keep.
func (s pgServer) prune() error {
	err := s.discard(readyCopy)
	for old, keep := s.oldNumbers(), s.num("keep"); err == nil && keep > 0 && len(old) > keep; old = old[1:] {
		err = s.discard(fmt.Sprint(oldData, old[0]))
	}
	return err
}
