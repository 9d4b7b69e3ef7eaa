package pengine

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
)

// Message is a line of the log as the policy engine of Pacemaker 2.1 writes it,
// in its words: tools search for them. Only [Options.Log] has them kept.
type Message struct {
	// Level is "crit", "error", "warning", "notice", or "result" for what is no line of
	// the log but belongs to the result of a command.
	Level string
	// From names the step that has something to say, as the log does; "" for a
	// sentence of our own, for which Pacemaker has none.
	From string
	Text string
	// Counts tells that something is wrong with the configuration, so that
	// crm_verify does not call it valid.
	Counts bool
}

// String returns the line as the tools print it.
func (m *Message) String() string {
	if m.Level == logResult {
		return m.Text
	}
	if m.From == "" {
		return m.Level + ": " + m.Text
	}
	return "(" + m.From + ") \t" + m.Level + ": " + m.Text
}

// Result tells whether the line belongs on standard output.
func (m *Message) Result() bool { return m.Level == logResult }

// Shown tells whether a command prints the line when -V was given so many times.
func (m *Message) Shown(verbose int) bool {
	switch m.Level {
	case logCrit, logError:
		return verbose > 0
	case logWarning:
		return verbose > 1
	case logNotice:
		return verbose > 2
	}
	return m.Level == logResult
}

// WriteLog writes the lines of the log that a command prints when -V was given so many
// times, leaving out the first skip messages.
func (r *Result) WriteLog(w io.Writer, verbose, skip int) {
	for _, m := range r.Messages[skip:] {
		if !m.Result() && m.Shown(verbose) {
			fmt.Fprintln(w, m)
		}
	}
}

// said is a sentence of our own that may have a counterpart in the log; nil
// without a log.
type said = *Message

func (s *scheduler) keep(level, text string) said {
	if !s.opts.Log {
		return nil
	}
	m := &Message{Level: level, Text: text, Counts: true}
	s.messages = append(s.messages, m)
	return m
}

// as gives a sentence the level and words that it has in the log.
func (m *Message) as(level, from, format string, a ...any) said {
	if m != nil {
		m.Level, m.From, m.Text = level, from, fmt.Sprintf(format, a...)
	}
	return m
}

// aside tells that a sentence is not about the configuration.
func (m *Message) aside() {
	if m != nil {
		m.Counts = false
	}
}

// quiet tells that a sentence is of no weight in the log.
func (m *Message) quiet() {
	if m != nil {
		m.Level, m.Counts = logSilent, false
	}
}

// once forgets what was said last if it was said before.
func (s *scheduler) once(m *Message) {
	if m == nil {
		return
	}
	if s.seenMsg["1"+m.Text] {
		s.messages = s.messages[:len(s.messages)-1]
	}
	s.seenMsg["1"+m.Text] = true
}

// logf adds a line to the log that has no sentence of our own and says nothing
// against the configuration.
func (s *scheduler) logf(level, from, format string, a ...any) {
	if s.opts.Log {
		s.keep(level, "").as(level, from, format, a...).aside()
	}
}

// deprecated tells, for the first time only, that something is of old.
func (s *scheduler) deprecated(what, from, format string, a ...any) {
	if s.opts.Log && !s.seenMsg["D"+what] {
		s.seenMsg["D"+what] = true
		s.keep(logWarning, "").as(logWarning, from, format, a...)
	}
}

// sayAgain repeats the lines of the log since a mark, for what Pacemaker does twice.
func (s *scheduler) sayAgain(mark int) { s.messages = append(s.messages, s.messages[mark:]...) }

// notRunnable is the step that finds out which actions nothing can do.
const notRunnable = "update_resource_action_runnable"

// forcingRecovery begins the one line of its function that is not logged twice.
const forcingRecovery = "Forcing recovery"

// plannedTwice are the lines of the log since a mark that come again where Pacemaker
// plans the actions of a resource twice: all but those about what is then already done.
func (s *scheduler) plannedTwice(mark int) (out []*Message) {
	for _, m := range s.messages[mark:] {
		switch m.From {
		case notRunnable, "stop_resource", "is_recurring_history", "is_op_dup":
			out = append(out, m)
		case "pcmk__primitive_create_actions":
			if !strings.HasPrefix(m.Text, forcingRecovery) {
				out = append(out, m)
			}
		}
	}
	return out
}

const (
	logCrit    = "crit"
	logError   = "error"
	logWarning = "warning"
	logNotice  = "notice"
	logResult  = "result"
	logSilent  = "" // a sentence of our own without a counterpart
)

// checkNumber tells what follows a number that is read nevertheless.
func (s *scheduler) checkNumber(v string) {
	if !s.opts.Log || v == "" {
		return
	}
	digits := strings.TrimLeft(v, "+-")
	if rest := strings.TrimLeft(digits, "0123456789"); rest != "" && rest != digits {
		s.logf(logWarning, "scan_ll", "Characters left over after parsing '%s': '%s'", v, rest)
	}
}

// checkInteger tells how a value of a rule is read as an integer.
func (s *scheduler) checkInteger(v string) {
	if !s.opts.Log {
		return
	}
	if _, ok := scanInt(v); !ok {
		s.logf(logWarning, "scan_ll", "Could not parse integer from '%s' (using 0 instead): No digits found", v)
		if v != "" {
			s.logf(logWarning, "scan_ll", "Characters left over after parsing '%s': '%s'", v, v)
		}
		return
	}
	s.checkNumber(v)
}

// checkNatural reads a number that must not be negative and tells how it is read.
func (s *scheduler) checkNatural(v string) int64 {
	s.checkInteger(v)
	n := parseInt(v)
	if n < 0 {
		s.logf(logWarning, "pcmk__scan_min_int", "Clipped '%s' to minimum acceptable value 0", v)
	} else if n > math.MaxInt32 {
		s.logf(logWarning, "pcmk__scan_min_int", "Clipped '%s' to maximum integer %d", v, math.MaxInt32)
	}
	return n
}

// checkScore tells how a score that is no number is read.
func (s *scheduler) checkScore(v string) {
	if v != "" && strings.TrimLeft(v, "+-") != "INFINITY" && !slices.Contains([]string{"red", "yellow", "green"}, v) {
		s.checkInteger(v)
	}
}

// logInvalidOrders tells which orderings the graph does without.
func (s *scheduler) logInvalidOrders() {
	if !s.opts.Log {
		return
	}
	for _, a := range slices.Backward(s.actions) {
		for i := range slices.Backward(a.before) {
			if e := &a.before[i]; e.invalid(a) {
				s.logf(logWarning, "ordering_is_invalid", "Invalid ordering constraint between %s and %s", e.a.rsc.id, a.rsc.id)
			}
		}
	}
}

// logChoice tells that more than one node is as good as the best.
func (s *scheduler) logChoice(r *resource, chosen *node, nodes []*node) {
	same := 0
	for _, n := range nodes {
		if r.allowed[n.idx].w == r.allowed[nodes[0].idx].w {
			same++
		}
	}
	if same > 1 {
		s.logf(logWarning, "assign_best_node", "Chose %s for %s from %d nodes with score INFINITY", chosen.uname, r.id, same)
	}
}

// logShutdowns tells which resources keep nodes from shutting down.
func (s *scheduler) logShutdowns() {
	if !s.opts.Log {
		return
	}
	for _, a := range slices.Backward(s.actions) {
		if a.rsc == nil || a.node == nil || !a.node.shutdown || a.is(aOptional) || a.is(aRunnable) || a.task != tStop {
			continue
		}
		state := "blocked"
		if !a.rsc.is(rManaged) {
			state = "unmanaged"
		}
		if a.rsc.is(rFailed) {
			state += " failed"
		}
		verb := "shut down"
		if a.node.unclean {
			verb = "fence"
		}
		s.logf(logCrit, "pcmk__create_graph", "Cannot %s %s because of %s: %s (%s)", verb, a.node.uname, a.rsc.id, state, a.uuid())
	}
}

// remedy says what is done about a resource that is active too often.
func (p multiPolicy) remedy() string {
	switch p {
	case multiStopOnly:
		return "shutting it down"
	case multiBlock:
		return "waiting for an administrator"
	case multiStopUnexpected:
		return "stopping unexpected instances"
	}
	return "attempting recovery"
}

// name, result and when are what the log says of an operation.
func (h *opEntry) name() string {
	if h.probe() {
		return "probe"
	}
	return h.task
}

func (h *opEntry) result() string {
	text := ResultText(h.rc)
	if why := h.xml.Get("exit-reason"); why != "" {
		text += ": " + why
	}
	return text
}

func (h *opEntry) when(now time.Time) string {
	if _, ok := scanInt(h.xml.Get("last-rc-change")); !ok {
		return "unknown time"
	}
	return time.Unix(h.changed, 0).In(now.Location()).Format("Jan _2 15:04:05 2006")
}
