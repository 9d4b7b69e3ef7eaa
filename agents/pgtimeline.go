package agents

import (
	"fmt"
	"strconv"
	"strings"
)

// walPosition is the end of a record in PostgreSQL's write-ahead log.
type walPosition struct{ timeline, lsn uint64 }

func (p walPosition) String() string {
	return fmt.Sprintf("%X/%X on timeline %d", p.lsn>>32, uint32(p.lsn), p.timeline)
}

func parseWALPosition(timeline, lsn string) (walPosition, error) {
	high, low, _ := strings.Cut(lsn, "/")
	t, err1 := strconv.ParseUint(timeline, 10, 32)
	h, err2 := strconv.ParseUint(high, 16, 32)
	l, err3 := strconv.ParseUint(low, 16, 32)
	if err1 != nil || err2 != nil || err3 != nil {
		return walPosition{}, fmt.Errorf("%q on timeline %q is not a WAL position", lsn, timeline)
	}
	return walPosition{t, h<<32 | l}, nil
}

// timelineHistory tells where each ancestor of a timeline ended, the oldest first.
type timelineHistory []walPosition

// parseHistory reads the history file of a timeline. Only the first timeline has no ancestor.
func parseHistory(timeline uint64, text string) (h timelineHistory, err error) {
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) == 0 || strings.HasPrefix(f[0], "#") {
			continue
		}
		end, err := parseWALPosition(f[0], append(f, "")[1])
		if err != nil {
			return nil, fmt.Errorf("the history of timeline %d: %w", timeline, err)
		}
		h = append(h, end)
	}
	if len(h) == 0 && timeline > 1 {
		return nil, fmt.Errorf("the history of timeline %d is empty", timeline)
	}
	return h, nil
}

// pgLineage is how far the data of a server has come, and by which way.
type pgLineage struct {
	// system is the identifier that initdb gave to the database.
	system  string
	at      walPosition
	history timelineHistory
}

// leadsTo reports whether all records of l are also records of other.
func (l pgLineage) leadsTo(other pgLineage) bool {
	way := append(other.history[:len(other.history):len(other.history)], other.at)
	if len(l.history) >= len(way) {
		return false
	}
	for i, end := range l.history {
		if way[i] != end {
			return false
		}
	}
	last := way[len(l.history)]
	return last.timeline == l.at.timeline && l.at.lsn <= last.lsn
}

// pgPrimary is a server that is not in recovery.
type pgPrimary struct {
	pgLineage
	// oldestWAL is where the WAL that it still has begins; 0 if that is of no concern.
	oldestWAL uint64
}

const chooseByHand = "nothing is replaced; find out which data is right, and rebuild the other server by hand"

// superseded returns why local data must be replaced with a copy of the primary's, or "" if it
// can follow the primary. The error is a refusal: it cannot follow, and is not proved to be outdated.
func superseded(local pgLineage, p pgPrimary) (why string, refusal error) {
	switch follows := local.leadsTo(p.pgLineage); {
	case local.system != p.system:
		return "", fmt.Errorf("the primary has another database (system identifier %s, here %s): %s", p.system, local.system, chooseByHand)
	case follows && local.at.lsn < p.oldestWAL:
		return fmt.Sprintf("the primary no longer has the WAL after %v", local.at), nil
	case follows:
		return "", nil
	case p.at.timeline > local.at.timeline:
		return fmt.Sprintf("the primary's timeline %d lacks the records up to %v", p.at.timeline, local.at), nil
	}
	return "", fmt.Errorf("this server is at %v, which the primary at %v has not superseded: %s", local.at, p.at, chooseByHand)
}

// parseSegmentName returns where a WAL file begins.
func parseSegmentName(name string, size uint64) (uint64, error) {
	if len(name) == 24 {
		high, err1 := strconv.ParseUint(name[8:16], 16, 32)
		segment, err2 := strconv.ParseUint(name[16:], 16, 32)
		if err1 == nil && err2 == nil {
			return high<<32 + segment*size, nil
		}
	}
	return 0, fmt.Errorf("%q is not the name of a WAL file", name)
}

// pgStored is what the control file says of a server that does not run.
type pgStored struct {
	pgLineage
	crashed, wasPrimary bool
}

// parseControlData reads the output of pg_controldata in the C locale. The history is left empty.
func parseControlData(text string) (pgStored, error) {
	field := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, ":")
		field[name] = strings.TrimSpace(value)
	}
	checkpoint, err := parseWALPosition(field["Latest checkpoint's TimeLineID"], field["Latest checkpoint location"])
	if err != nil {
		return pgStored{}, fmt.Errorf("pg_controldata: %w", err)
	}
	recovered, err := parseWALPosition(field["Min recovery ending loc's timeline"], field["Minimum recovery ending location"])
	if err != nil {
		return pgStored{}, fmt.Errorf("pg_controldata: %w", err)
	}
	checkpoint.lsn++ // this is where the record begins, so the data reaches beyond it
	s := pgStored{pgLineage: pgLineage{system: field["Database system identifier"], at: checkpoint}}
	if recovered.lsn >= checkpoint.lsn {
		s.at = recovered
	}
	switch state := field["Database cluster state"]; state {
	case "shut down in recovery":
	case "in archive recovery":
		s.crashed = true
	case "shut down":
		s.wasPrimary = true
	case "in production", "shutting down", "in crash recovery":
		s.crashed, s.wasPrimary = true, true
	default:
		return pgStored{}, fmt.Errorf("pg_controldata: the state %q is unknown", state)
	}
	return s, nil
}
