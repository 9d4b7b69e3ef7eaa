package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/halog"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// logBound is how long the end of the daemon waits for its log to be taken.
const logBound = time.Second

// handler writes log lines in the shape of Heartbeat's log files:
// ENTITY[PID]: YYYY/MM/DD_HH:MM:SS LEVEL: text.
type handler struct {
	mu    *sync.Mutex
	w     io.Writer
	level slog.Leveler
	pid   int
	attrs []slog.Attr
	out   *outlets // nil: none
}

// outlets are the places of ha.cf for the log, once it is read.
type outlets struct {
	halog.Switch
	level    slog.LevelVar
	terminal *bounded.LogQueue // standard error, which is always one
	brief    atomic.Bool
	detail   *bounded.LogQueue        // every line, beside a brief log
	files    atomic.Pointer[[]string] // of ha.cf
}

// style makes the log brief if ha.cf says so and does not ask for debugging.
func (o *outlets) style(conf *hacf.Config) {
	if o != nil {
		o.brief.Store(conf.Log.Brief && conf.Log.Debug == 0)
	}
}

// flush waits for what has not been written yet, and closes the outlets of ha.cf.
func (o *outlets) flush(within time.Duration) {
	o.Off(within)
	o.detail.Flush(within)
	o.terminal.Flush(within)
}

// open turns the outlets of ha.cf on.
func (o *outlets) open(conf *hacf.Config, stateDir string, log *slog.Logger) {
	if o == nil {
		return
	}
	if conf.Log.DebugFile != "" || conf.Log.Debug > 0 {
		o.level.Set(slog.LevelDebug)
	}
	o.style(conf)
	o.files.Store(&[]string{conf.Log.File, conf.Log.DebugFile})
	o.Turn(halog.Open(conf.Log, halog.Options{Syslog: os.Getenv("HA_SYSLOG_SOCKET"), Logd: filepath.Join(stateDir, halog.LogdSocketName),
		Stderr: os.Stderr, Unsent: func(r halog.Record) { _, _ = io.WriteString(o.terminal, logLine(r)) },
		Say: func(level, text string) {
			switch level {
			case "ERROR":
				log.Error(text)
			case "WARN":
				log.Warn(text)
			default:
				log.Info(text)
			}
		}}))
}

// processKey is the attribute that names the process which did what a line tells, where
// that is not this one.
const processKey = "process"

// NewLogger returns a logger that writes lines of that shape. An attribute
// "component" names the entity, "process" the process; all others follow the text as
// key=value.
func NewLogger(w io.Writer, level slog.Leveler) *slog.Logger { return newLogger(w, level, nil) }

func newLogger(w io.Writer, level slog.Leveler, out *outlets) *slog.Logger {
	return slog.New(&handler{mu: new(sync.Mutex), w: w, level: level, pid: os.Getpid(), out: out})
}

func (h *handler) Enabled(_ context.Context, l slog.Level) bool {
	return l >= h.level.Level() || h.out != nil && l >= h.out.level.Level()
}

func (h *handler) WithAttrs(as []slog.Attr) slog.Handler {
	c := *h
	c.attrs = append(h.attrs[:len(h.attrs):len(h.attrs)], as...)
	return &c
}

func (h *handler) WithGroup(string) slog.Handler { return h }

func (h *handler) Handle(_ context.Context, r slog.Record) error {
	entity, pid := "heartbeat", h.pid
	var rest strings.Builder
	add := func(a slog.Attr) bool {
		switch a.Key {
		case "component":
			entity = a.Value.String()
		case processKey:
			pid = int(a.Value.Int64())
		default:
			fmt.Fprintf(&rest, " %s=%v", a.Key, a.Value)
		}
		return true
	}
	for _, a := range h.attrs {
		add(a)
	}
	r.Attrs(add)
	record := halog.Record{Time: r.Time, Entity: entity, PID: pid, Level: r.Level, Text: r.Message + rest.String()}
	if o := h.out; o != nil {
		if o.brief.Load() && record.Level >= slog.LevelInfo {
			_, _ = io.WriteString(o.detail, logLine(record)) // a queue never fails
			if step(record.Level, entity) || routine(r.Message) {
				record.Level = slog.LevelDebug
			}
		}
		if record.Level >= o.level.Level() {
			o.Put(record)
			if o.Journaled(record.Level) {
				return nil
			}
		}
	}
	if record.Level < h.level.Level() {
		return nil
	}
	line := logLine(record)
	h.mu.Lock()
	defer h.mu.Unlock()
	_, err := io.WriteString(h.w, line)
	return err
}

func logLine(r halog.Record) string {
	return plain.Line(r.Entity) + "[" + strconv.Itoa(r.PID) + "]: " + r.Time.Format("2006/01/02_15:04:05.000") + " " + halog.LevelName(r.Level) + ": " + plain.Line(r.Text) + "\n"
}
