package agents

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// askState has a server tell what parseMySQL reads.
const askState = "SELECT @@global.read_only AS read_only, @@global.log_bin AS log_bin, @@global.server_id AS server_id, " +
	"@@global.gtid_current_pos AS position, @@global.gtid_binlog_pos AS logged, @@global.gtid_binlog_state AS history, @@global.gtid_slave_pos AS applied\\G SHOW SLAVE STATUS\\G"

// mysqlState is what a server tells of its part in replication.
type mysqlState struct {
	readOnly, logs bool
	server         string // its server_id
	// position is the last transaction that it has, received the last one that it was
	// sent, both as GTIDs.
	position, received string
	// applied is position without what was written on this server since it follows another.
	applied string
	// history is the last transaction of each server in its binary log.
	history string
	// primary is whom it follows, "" nobody. What follows is of that.
	primary           string
	io, applies       string // Yes, No, Connecting
	ioErrno, sqlErrno string
	ioError, sqlError string
	lag               int
	lagKnown          bool
}

// fields reads lines "name: value"; a longer value's further lines are left out.
func fields(text string) map[string]string {
	out := map[string]string{}
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimSpace(line), ":"); ok && !strings.Contains(k, " ") && out[k] == "" {
			out[k] = strings.TrimSpace(v)
		}
	}
	return out
}

// parseMySQL reads the answer to askState.
func parseMySQL(text string) (s mysqlState, err error) {
	f := fields(text)
	if f["read_only"] == "" {
		return s, fmt.Errorf("the database server does not tell whether it is read-only: %.200q", text)
	}
	s = mysqlState{readOnly: f["read_only"] != "0", logs: f["log_bin"] == "1", server: f["server_id"], position: latest(f["position"], f["logged"]), applied: f["applied"], history: f["history"],
		received: f["Gtid_IO_Pos"], primary: f["Master_Host"], io: f["Slave_IO_Running"], applies: f["Slave_SQL_Running"], ioErrno: f["Last_IO_Errno"], sqlErrno: f["Last_SQL_Errno"],
		ioError: f["Last_IO_Error"], sqlError: f["Last_SQL_Error"]}
	s.lag, err = strconv.Atoi(f["Seconds_Behind_Master"])
	s.lagKnown = err == nil
	if s.io == "No" && s.applies == "No" { // with both threads stopped, MariaDB discards what it has not applied
		s.received = ""
	}
	return s, nil
}

func isErrno(errno string) bool { return errno != "" && errno != "0" }

func (s *mysqlState) cannotApply() bool { return s.applies == "No" && isErrno(s.sqlErrno) }

// stalled tells that it is not fetching, and that no attempt to connect is still undecided.
func (s *mysqlState) stalled() bool { return s.io == "No" || s.io != "Yes" && isErrno(s.ioErrno) }

// broken says why replication will not go on by itself, "" where it does.
func (s *mysqlState) broken() string {
	switch {
	case s.primary == "":
		return ""
	case s.cannotApply():
		return "replication has stopped: " + s.sqlError
	case s.io == "No" && isErrno(s.ioErrno):
		return "replication from " + s.primary + " has stopped: " + s.ioError
	}
	return ""
}

// committed is the last of the primaries' transactions that this server has or is about to apply.
// A replica's own transactions, as from ANALYZE TABLE, raise its position without making it newer.
func (s *mysqlState) committed() string {
	switch {
	case s.primary == "":
		return s.position
	case s.applies == "Yes" && lacks(s.applied, s.received):
		return s.received
	}
	return s.applied
}

// stored is committed without what has yet to be applied.
func (s *mysqlState) stored() string {
	if s.primary == "" {
		return s.position
	}
	return s.applied
}

// succeeds tells whether this server's primary took over from that of another, which went on with
// transactions that never got here. Their numbers then say nothing about which data is newer.
func (s *mysqlState) succeeds(other *mysqlState) bool {
	for _, mine := range gtids(s.stored()) {
		for _, theirs := range gtids(other.stored()) {
			if mine.domain != theirs.domain || mine.server == theirs.server {
				continue
			}
			// The last transaction that both have is from the former primary.
			seenHere, seenThere := lastOf(s.history, theirs), lastOf(other.history, mine)
			if seenHere < theirs.number && seenThere < mine.number && seenHere > seenThere {
				return true
			}
		}
	}
	return false
}

// olderThan tells whether another server is to be promoted in place of this one.
func (s *mysqlState) olderThan(other *mysqlState) bool {
	return other.succeeds(s) || lacks(s.committed(), other.committed()) && !s.succeeds(other)
}

// Promotion scores. The one that made the last change goes before others while there is
// no primary.
const (
	scorePrimary = "1000"
	scoreLast    = "200"
	scoreReplica = "100"
)

// errLags is the verdict on a replica that is too far behind.
var errLags = errors.New("the replica lags")

// verdict says how fit a server is to be promoted, whether it may be read from, and
// how a monitor ends. maxLag is in seconds.
func (s *mysqlState) verdict(maxLag int) (score string, readable bool, err error) {
	why := s.broken()
	switch {
	case !s.readOnly && s.io == "Yes": // a replica that was made writable by hand must not rival its primary
		return "", false, errPromoted
	case !s.readOnly:
		return scorePrimary, true, errPromoted
	case why != "":
		return "", false, errors.New(why)
	case s.primary == "" && s.madeLast():
		return scoreLast, false, nil
	case s.primary == "":
		return scoreReplica, false, nil
	case s.lagKnown && s.lag > maxLag:
		return "", false, errLags
	}
	return scoreReplica, true, nil
}

// madeLast tells whether this server made the last transaction it has.
func (s *mysqlState) madeLast() bool {
	return slices.ContainsFunc(gtids(s.position), func(g gtid) bool { return g.server == s.server })
}
