package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/quorate/quorate/"

// event is a line of "go test -json". Test is empty for the package itself.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

func (e event) name() string {
	return strings.TrimSpace(strings.TrimPrefix(e.Package, module) + " " + e.Test)
}

type report struct {
	out     io.Writer
	allowed func(reason string) bool
	running map[string][]string // output so far, by name
	skipped map[string][]string // names by reason
	failed  []string
	passed  int     // without subtests
	timed   []event // with subtests, whose time a parent lacks if they are parallel
}

func newReport(out io.Writer) *report {
	return &report{out: out, allowed: func(string) bool { return true }, running: map[string][]string{}, skipped: map[string][]string{}}
}

var (
	framing  = regexp.MustCompile(`^\s*(=== [A-Z]+ |--- (PASS|SKIP): )`)
	position = regexp.MustCompile(`^\s*(\S+\.go:\d+: )*(SKIPPED: )?`)
	skipNote = regexp.MustCompile(`SKIPPED|NOT TESTED|NOT COMPARED`)
)

// read takes any line that is not an event for a failure, which lets the caller report
// the exit status of go test through the pipe.
func (r *report) read(in io.Reader) {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			r.failed = append(r.failed, lines.Text())
			continue
		}
		switch name := e.name(); e.Action {
		case "build-output":
			fmt.Fprint(r.out, e.Output)
		case "output":
			if !framing.MatchString(e.Output) {
				r.running[name] = append(r.running[name], e.Output)
			}
		case "pass", "fail", "skip":
			r.finish(e, r.running[name])
			delete(r.running, name)
		}
	}
	if err := lines.Err(); err != nil {
		r.failed = append(r.failed, err.Error())
	}
}

func (r *report) finish(e event, output []string) {
	if e.Test != "" {
		r.timed = append(r.timed, e)
	}
	switch {
	case e.Action == "fail":
		if e.Test == "" {
			r.printUnfinished(e.name())
		}
		fmt.Fprintf(r.out, "FAIL  %s\n%s", e.name(), strings.Join(output, ""))
		r.failed = append(r.failed, e.name())
	case e.Action == "skip" && e.Test == "": // no test files
	case e.Action == "skip":
		if !r.noteSkips(e, output) {
			r.skip(e, strings.Join(output[max(0, len(output)-1):], ""))
		}
	case e.Test == "":
		verdict := "ok"
		if r.noteSkips(e, output) {
			verdict = "skip"
		}
		fmt.Fprintf(r.out, "%-5s %-36s %6.1fs\n", verdict, e.name(), e.Elapsed)
	default:
		r.noteSkips(e, output)
		if !strings.Contains(e.Test, "/") {
			r.passed++
		}
	}
}

// printUnfinished prints the tests that a timeout or a crash left without a result.
func (r *report) printUnfinished(pkg string) {
	for _, name := range slices.Sorted(maps.Keys(r.running)) {
		if strings.HasPrefix(name, pkg+" ") {
			fmt.Fprintf(r.out, "UNFINISHED  %s\n%s", name, strings.Join(r.running[name], ""))
			delete(r.running, name)
		}
	}
}

func (r *report) noteSkips(e event, output []string) (found bool) {
	for _, line := range output {
		if skipNote.MatchString(line) {
			r.skip(e, line)
			found = true
		}
	}
	return found
}

func (r *report) skip(e event, line string) {
	reason := cmp.Or(strings.TrimSpace(position.ReplaceAllString(line, "")), "no reason given")
	e.Test, _, _ = strings.Cut(e.Test, "/")
	if !slices.Contains(r.skipped[reason], e.name()) {
		r.skipped[reason] = append(r.skipped[reason], e.name())
	}
}

// summary prints the end of the report and says whether the run was good.
func (r *report) summary() bool {
	slices.SortFunc(r.timed, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	fmt.Fprintln(r.out, "\nSlowest tests:")
	for _, e := range r.timed[:min(25, len(r.timed))] {
		fmt.Fprintf(r.out, "  %6.1fs  %s\n", e.Elapsed, e.name())
	}
	if len(r.skipped) > 0 {
		fmt.Fprintln(r.out, "\nSkipped, in whole or in part:")
	}
	skips := 0
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		names := r.skipped[reason]
		skips += len(names)
		fmt.Fprintf(r.out, "  %s\n      %s\n", reason, strings.Join(names, ", "))
		if !r.allowed(reason) {
			r.failed = append(r.failed, fmt.Sprintf("unexpected skip in %s: %s", names[0], reason))
		}
	}
	if r.passed+len(r.failed)+skips == 0 {
		r.failed = append(r.failed, "no test ran")
	}
	if len(r.failed) > 0 {
		fmt.Fprintf(r.out, "\nFailed:\n  %s\n", strings.Join(r.failed, "\n  "))
	}
	fmt.Fprintf(r.out, "\n%d passed, %d failed, %d skipped\n", r.passed, len(r.failed), skips)
	return len(r.failed) == 0
}
