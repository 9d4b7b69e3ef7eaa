package server

import (
	"context"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// loadTime is how long a reload may take before the files are searched for what prevents it.
const loadTime = 200 * time.Millisecond

// A syntax error or an unknown name makes PostgreSQL load nothing at all. A wrong value only fails by itself.
const blockingQuery = `select coalesce(json_agg(json_build_object('File', sourcefile, 'Line', sourceline, 'Name', name)), '[]') from pg_file_settings
	where error is not null and sourcefile is not null and (name is null or name !~ '\.' and current_setting(name, true) is null)`

const disabledPrefix = "# disabled by Quorate, because PostgreSQL refuses it: "

// unblock turns the lines that prevent a reload into comments. It is done only when replication must change:
// a mistake that nobody has noticed would otherwise leave commits waiting for a server that is gone.
func (s *Server) unblock(ctx context.Context, c *session) error {
	var text []byte
	var mistakes []struct {
		File, Name string
		Line       int
	}
	if err := c.scan(blockingQuery, &text); err != nil {
		return err
	}
	if err := json.Unmarshal(text, &mistakes); err != nil {
		return err
	}
	for _, m := range mistakes {
		if filepath.Base(m.File) == generatedName {
			s.unknown = append(s.unknown, m.Name)
			continue
		}
		err := s.AsOwner(func() error {
			_, err := replace(m.File, func(old string) string {
				lines := slices.Collect(strings.Lines(old))
				if m.Line >= 1 && m.Line <= len(lines) {
					lines[m.Line-1] = disabledPrefix + lines[m.Line-1]
				}
				return strings.Join(lines, "")
			})
			return err
		})
		if err != nil {
			s.Log("line %d of %s keeps the server from loading its configuration, and cannot be disabled: %v", m.Line, m.File, err)
		} else {
			s.Log("line %d of %s has kept the server from loading its configuration, and is now a comment", m.Line, m.File)
		}
	}
	if len(mistakes) > 0 {
		_ = s.Configure(ctx) // the supervisor repeats it
	}
	return nil
}

// Unknown returns the shared settings that are left out because the server does not know them.
func (s *Server) Unknown() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.shared.Settings)), func(name string) bool { return !slices.Contains(s.unknown, name) })
}
