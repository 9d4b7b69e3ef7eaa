package agents

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// The election prefers the higher timeline, which is sound only if each promotion takes a higher
// number than all before it. PostgreSQL takes the first number of which the server has no history
// file, so a server that has missed a promotion would repeat its number. Each node therefore
// reserves its number in a permanent attribute first, and covers the numbers it has missed with placeholders.
const (
	// placeholder is a history file that no server can follow.
	placeholder = "# Another promotion has taken the number of this timeline.\n"
	// maxPlaceholders limits the harm of a wrong attribute.
	maxPlaceholders = 1000
	// hidden is the suffix of a history file that a starting server is not to see.
	hidden = ".hidden"
)

func historyFile(dir string, timeline uint64) string {
	return filepath.Join(dir, "pg_wal", fmt.Sprintf("%08X.history", timeline))
}

func (s pgServer) readOwn(file string) (text string, err error) {
	err = s.asOwner(func() error {
		content, err := readNamed(file)
		text = string(content)
		return err
	})
	return text, err
}

// history returns the ancestors of a timeline. A server never fetches a file that it has, so it
// may pass through a timeline of which it has only a placeholder; a descendant then has the list.
func (s pgServer) history(dir string, timeline uint64) (timelineHistory, error) {
	if timeline == 1 {
		return nil, nil
	}
	for file := timeline; ; file++ {
		text, err := s.readOwn(historyFile(dir, file))
		if err != nil {
			return nil, err
		} else if text == placeholder {
			continue
		}
		h, err := parseHistory(file, text)
		if err != nil || file == timeline {
			return h, err
		}
		if i := slices.IndexFunc(h, func(end walPosition) bool { return end.timeline == timeline }); i >= 0 {
			return h[:i], nil
		}
	}
}

// foreignHistories returns the files after the last timeline that the data can follow. Those
// before it must stay, because PostgreSQL looks no further than the first missing number.
func (s pgServer) foreignHistories(local pgStored) (files []string) {
	for timeline := local.at.timeline + 1; ; timeline++ {
		file := historyFile(s.data(), timeline)
		text, err := s.readOwn(file)
		if err != nil {
			return files
		}
		files = append(files, file)
		if h, err := parseHistory(timeline, text); err == nil && local.leadsTo(pgLineage{at: walPosition{timeline, math.MaxUint64}, history: h}) {
			files = nil
		}
	}
}

// hide takes a history file out of the server's sight, and a placeholder for good.
func hide(file string) error {
	if text, _ := readNamed(file); string(text) == placeholder {
		return os.Remove(file)
	}
	return os.Rename(file, file+hidden)
}

func (s pgServer) unhide() (err error) {
	files, _ := filepath.Glob(s.data("pg_wal", "*.history"+hidden)) // pgCheck allows no pattern in the path
	for _, file := range files {
		err = errors.Join(err, os.Rename(file, strings.TrimSuffix(file, hidden)))
	}
	return err
}

// reservationFile holds the number of this server's latest promotion. Unlike the rest of the data
// directory, pg_wal is not copied to other servers.
func (s pgServer) reservationFile() string { return s.data("pg_wal", "quorate_promotion") }

func (s pgServer) timelineAttribute() string { return "timeline-" + s.Instance }

func (s pgServer) ownReservation(ctx context.Context, args ...string) (string, error) {
	out, err := s.command(ctx, append([]string{"crm_attribute", "--lifetime", "forever", "--quiet", "--name", s.timelineAttribute()}, args...)...)
	return strings.TrimSpace(out), err
}

// reservation is the value of the attribute. The system identifier lets a new database begin again at 1.
func reservation(system string, timeline uint64) string { return fmt.Sprint(timeline, "@", system) }

// parseReservations returns the numbers that the nodes section of a CIB reserves for one database.
func parseReservations(nodes, attribute, system string) (numbers []uint64, err error) {
	var section struct {
		Pairs []struct {
			Name  string `xml:"name,attr"`
			Value string `xml:"value,attr"`
		} `xml:"node>instance_attributes>nvpair"`
	}
	if err := xml.Unmarshal([]byte(nodes), &section); err != nil {
		return nil, fmt.Errorf("the list of nodes: %w", err)
	}
	for _, pair := range section.Pairs {
		if pair.Name != attribute {
			continue
		}
		number, of, found := strings.Cut(pair.Value, "@")
		n, err := strconv.ParseUint(number, 10, 32)
		if err != nil || !found {
			return nil, fmt.Errorf("the node attribute %s=%q is not TIMELINE@SYSTEM: delete it", attribute, pair.Value)
		} else if of == system {
			numbers = append(numbers, n)
		}
	}
	return numbers, nil
}

func (s pgServer) reservations(ctx context.Context, system string) ([]uint64, error) {
	nodes, err := s.command(ctx, "cibadmin", "--query", "--scope", "nodes")
	if err != nil {
		return nil, err
	}
	return parseReservations(nodes, s.timelineAttribute(), system)
}

// reserveTimeline sees to it that a promotion of this standby takes a number that no other has had.
func (s pgServer) reserveTimeline(ctx context.Context, local pgLineage) error {
	taken, err := s.reservations(ctx, local.system)
	if err != nil {
		return err
	}
	next := slices.Max(append(taken, local.at.timeline)) + 1
	if next-local.at.timeline > maxPlaceholders {
		return fmt.Errorf("this server is on timeline %d, and the node attribute %s says %d: delete that on every node if this data is right", local.at.timeline, s.timelineAttribute(), next-1)
	}
	if err := s.asOwner(func() error {
		for exists(historyFile(s.data(), next)) {
			next++
		}
		for missed := local.at.timeline + 1; missed < next; missed++ {
			if file := historyFile(s.data(), missed); !exists(file) {
				if err := atomicfile.Durable(file, []byte(placeholder), 0o600); err != nil {
					return err
				}
			}
		}
		return atomicfile.Durable(s.reservationFile(), []byte(strconv.FormatUint(next, 10)), 0o600)
	}); err != nil {
		return err
	}
	if _, err := s.ownReservation(ctx, "--update", reservation(local.system, next)); err != nil {
		return err
	}
	// The first answer may have been out of date. One that has this write has all earlier ones.
	until(ctx, s.opTimeout(time.Minute), 50*time.Millisecond, func() bool {
		taken, err = s.reservations(ctx, local.system)
		return slices.Contains(taken, next)
	})
	if taken = slices.DeleteFunc(taken, func(n uint64) bool { return n < next }); err == nil && !slices.Equal(taken, []uint64{next}) {
		err = fmt.Errorf("timeline %d could not be reserved for this server alone", next)
	}
	return err
}

// releaseTimeline gives back the number of a promotion that did not happen, as after a lost election,
// because a recovery from an archive does not look beyond a missing number. No server may be running.
func (s pgServer) releaseTimeline(ctx context.Context, system string) error {
	text, _ := s.readOwn(s.reservationFile())
	number, _ := strconv.ParseUint(text, 10, 32)
	// PostgreSQL writes the history before the first record of a timeline.
	if _, err := s.readOwn(historyFile(s.data(), number)); number == 0 || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if own, _ := s.ownReservation(ctx, "--query"); own == reservation(system, number) {
		if _, err := s.ownReservation(ctx, "--update", reservation(system, number-1)); err != nil {
			s.info("timeline %d stays unused: %v", number, err)
		}
	}
	return s.asOwner(func() error { return dropState(s.reservationFile()) })
}
