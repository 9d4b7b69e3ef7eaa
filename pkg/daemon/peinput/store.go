package peinput

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dsnet/compress/bzip2"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Series is one of the three series of inputs.
type Series string

// The series, by the worst that the policy engine had to say.
const (
	Input Series = "pe-input"
	Warn  Series = "pe-warn"
	Error Series = "pe-error"
)

// limits are the defaults of the options SERIES-series-max.
var limits = map[Series]int{Input: 4000, Warn: 5000, Error: 5000}

// Limit returns how many inputs of a series a document wants to be kept: the
// cluster option pe-input-series-max, pe-warn-series-max or
// pe-error-series-max. 0 is none, a negative number is no limit.
func Limit(root *cib.Element, s Series) int {
	config := root.Path("configuration", "crm_config")
	if config == nil {
		return limits[s]
	}
	for _, set := range config.All("cluster_property_set") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") != string(s)+"-series-max" {
				continue
			}
			if n, err := strconv.Atoi(strings.TrimSpace(nv.Get("value"))); err == nil {
				return n
			}
		}
	}
	return limits[s]
}

// Store is a directory of inputs. It is not safe for concurrent use.
type Store struct{ dir string }

// NewStore returns the store in a directory, which is made at the first save.
func NewStore(dir string) *Store { return &Store{dir} }

// Save writes the document as the next of its series, computed for the given
// time, and returns the name of the file. With limit 0 nothing is written and
// the name is "". After an error the older inputs are as they were; where only
// the counter could not be written, the new one is there too.
func (s *Store) Save(series Series, root *cib.Element, now time.Time, limit int) (string, error) {
	if limit == 0 {
		return "", nil
	}
	if err := os.MkdirAll(s.dir, 0o750); err != nil {
		return "", err
	}
	n := s.next(series)
	if limit > 0 && n >= limit {
		n = 0
	}
	ext, other := extBzip2, extGzip
	if large(root) {
		ext, other = other, ext
	}
	data, err := pack(root.WithAttr("execution-date", strconv.FormatInt(now.Unix(), 10)), ext)
	if err != nil {
		return "", err
	}
	path := s.file(series, n, ext)
	if err := replace(path, data); err != nil {
		return "", err
	}
	_ = os.Remove(s.file(series, n, other)) // from before the series wrapped around, if any
	return path, replace(s.last(series), []byte(strconv.Itoa(n+1)+"\n"))
}

func (s *Store) file(series Series, n int, ext string) string {
	return filepath.Join(s.dir, fmt.Sprintf("%s-%d%s", series, n, ext))
}

func (s *Store) last(series Series) string { return filepath.Join(s.dir, string(series)+".last") }

// next is the number of the next input. Where the counter is lost it follows
// the highest one that exists, so that nothing is overwritten early.
func (s *Store) next(series Series) int {
	data, err := bounded.ReadFile(s.last(series), bounded.Config)
	if err == nil {
		if n, err := strconv.Atoi(strings.TrimSpace(string(data))); err == nil && n >= 0 {
			return n
		}
	}
	next := 0
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		rest, ok := strings.CutPrefix(e.Name(), string(series)+"-")
		if ext := filepath.Ext(rest); ok && (ext == extBzip2 || ext == extGzip) {
			if n, err := strconv.Atoi(strings.TrimSuffix(rest, ext)); err == nil {
				next = max(next, n+1)
			}
		}
	}
	return next
}

const (
	extBzip2 = ".bz2"
	extGzip  = ".gz"
)

// large reports whether bzip2 would cost the DC more than the transition itself.
func large(root *cib.Element) bool {
	left := 5000
	return !root.Walk(func(*cib.Element) bool { left--; return left > 0 })
}

func pack(root *cib.Element, ext string) (_ []byte, err error) {
	var b bytes.Buffer
	var w io.WriteCloser
	if ext == extGzip {
		w, err = gzip.NewWriterLevel(&b, gzip.BestSpeed)
	} else {
		w, err = bzip2.NewWriter(&b, &bzip2.WriterConfig{Level: bzip2.BestSpeed})
	}
	if err != nil {
		return nil, err
	}
	if _, err := root.WriteTo(w); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// replace writes a file in one step: a reader sees the old one or the new one.
// It is not synced, since an input is a convenience, not a promise.
func replace(path string, data []byte) error {
	// There is one writer, and a name that stays the same leaves no litter.
	tmp := path + ".new"
	err := os.WriteFile(tmp, data, 0o640)
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		if e := os.Remove(tmp); e != nil && !errors.Is(e, fs.ErrNotExist) {
			err = errors.Join(err, e)
		}
	}
	return err
}
