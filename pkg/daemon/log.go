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

	"github.com/quorate/quorate/pkg/hacf"
	"github.com/quorate/quorate/pkg/halog"
	"github.com/quorate/quorate/pkg/internal/plain"
)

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
	terminal *logQueue // standard error, which is always one
}

// open turns the outlets of ha.cf on.
func (o *outlets) open(conf *hacf.Config, stateDir string, log *slog.Logger) {
	if o == nil {
		return
	}
	if conf.Log.DebugFile != "" || conf.Log.Debug > 0 {
		o.level.Set(slog.LevelDebug)
	}
	o.Turn(halog.Open(conf.Log, halog.Options{Syslog: os.Getenv("HA_SYSLOG_SOCKET"), Logd: filepath.Join(stateDir, halog.LogdSocketName),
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
	if h.out != nil && r.Level >= h.out.level.Level() {
		h.out.Put(halog.Record{Time: r.Time, Entity: entity, PID: pid, Level: r.Level, Text: r.Message + rest.String()})
	}
	if r.Level < h.level.Level() {
		return nil
	}
	line := plain.Line(entity) + "[" + strconv.Itoa(pid) + "]: " + r.Time.Format("2006/01/02_15:04:05.000") + " " + halog.LevelName(r.Level) + ": " + plain.Line(r.Message+rest.String()) + "\n"
	h.mu.Lock()
	defer h.mu.Unlock()
	_, err := io.WriteString(h.w, line)
	return err
}
