package health

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// Record is one operation of the history.
type Record struct {
	Element  *cib.Element
	Task     string
	Interval time.Duration
	RC       int
	Target   int // -1 unknown
	Status   int
	Call     int
	Change   int64
}

// Probe reports whether the operation is a monitor that runs once.
func (r Record) Probe() bool { return r.Task == "monitor" && r.Interval == 0 }

// RecordOf reads an lrm_rsc_op.
func RecordOf(e *cib.Element) Record {
	num := func(name string, def int) int {
		if n, err := strconv.Atoi(e.Get(name)); err == nil {
			return n
		}
		return def
	}
	r := Record{Element: e, Task: e.Get("operation"), RC: max(num("rc-code", 0), 0), Status: num("op-status", 0), Call: num("call-id", -1), Target: -1}
	r.Interval = time.Duration(num("interval", 0)) * time.Millisecond
	// action:transition:target:uuid
	if parts := strings.SplitN(e.Get("transition-key"), ":", 4); len(parts) == 4 {
		if n, err := strconv.Atoi(parts[2]); err == nil {
			r.Target = n
		}
	}
	r.Change, _ = strconv.ParseInt(e.Get("last-rc-change"), 10, 64)
	return r
}

// opName is the resource that an operation names.
func opName(rec Record, id string) string {
	key := rec.Element.Get("operation_key")
	if key == "" {
		key = rec.Element.ID()
	}
	if i := strings.LastIndexByte(key, '_'); i > 0 {
		if name, ok := strings.CutSuffix(key[:i], "_"+rec.Task); ok && name != "" {
			return name
		}
	}
	return id
}
