package datadir

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/postgres"
)

// lineage is the way that data has come: where each of its timelines ends, the present one last.
type lineage []postgres.Position

func parseLSN(text string) (postgres.LSN, error) {
	high, low, _ := strings.Cut(text, "/")
	h, err1 := strconv.ParseUint(high, 16, 32)
	l, err2 := strconv.ParseUint(low, 16, 32)
	if err1 != nil || err2 != nil {
		return 0, fmt.Errorf("%q is not a WAL position", text)
	}
	return postgres.LSN(h<<32 | l), nil
}

func parsePosition(timeline, lsn string) (postgres.Position, error) {
	t, err := strconv.ParseUint(timeline, 10, 32)
	if err != nil {
		return postgres.Position{}, fmt.Errorf("%q is not a timeline", timeline)
	}
	l, err := parseLSN(lsn)
	return postgres.Position{Timeline: uint32(t), LSN: l}, err
}

func historyFile(timeline uint32) string { return fmt.Sprintf("pg_wal/%08X.history", timeline) }

// readLineage gets the history file of a position's timeline from a function, by its path in a data directory.
func readLineage(at postgres.Position, read func(path string) ([]byte, error)) (l lineage, err error) {
	if at.Timeline == 1 {
		return lineage{at}, nil
	}
	file := historyFile(at.Timeline)
	text, err := read(file)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line)
		if len(f) == 0 || strings.HasPrefix(f[0], "#") {
			continue
		}
		end, err := parsePosition(f[0], append(f, "")[1])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		l = append(l, end)
	}
	if len(l) == 0 {
		return nil, fmt.Errorf("%s is empty", file)
	}
	return append(l, at), nil
}

func (l lineage) end() postgres.Position { return l[len(l)-1] }

// fork returns the end of what two lineages have in common.
func (l lineage) fork(other lineage) (common postgres.Position) {
	for i := range min(len(l), len(other)) {
		if l[i].Timeline != other[i].Timeline {
			break
		}
		common = postgres.Position{Timeline: l[i].Timeline, LSN: min(l[i].LSN, other[i].LSN)}
		if l[i] != other[i] {
			break
		}
	}
	return common
}

// leadsTo reports whether all records of l are also records of other.
func (l lineage) leadsTo(other lineage) bool { return l.fork(other) == l.end() }

// segmentSize is the length of a WAL file.
type segmentSize uint64

func (s segmentSize) start(at postgres.LSN) postgres.LSN { return at - at%postgres.LSN(s) }

// file names the WAL file that has the byte at a position. A timeline's first file begins with a copy of its parent's last.
func (s segmentSize) file(l lineage, at postgres.LSN) string {
	i := slices.IndexFunc(l, func(end postgres.Position) bool { return end.LSN >= s.start(at)+postgres.LSN(s) })
	if i < 0 {
		i = len(l) - 1
	}
	return fmt.Sprintf("%08X%08X%08X", l[i].Timeline, uint64(at)>>32, uint64(uint32(at))/uint64(s))
}

// parse returns where a WAL file begins, and false for another kind of file.
func (s segmentSize) parse(name string) (postgres.LSN, bool) {
	if len(name) != 24 {
		return 0, false
	}
	high, err1 := strconv.ParseUint(name[8:16], 16, 32)
	low, err2 := strconv.ParseUint(name[16:], 16, 32)
	return postgres.LSN(high<<32 + low*uint64(s)), err1 == nil && err2 == nil
}
