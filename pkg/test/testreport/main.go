// Testreport reads the output of one or more runs of "go test -json". It prints a line
// for each package and the output of failed tests, and ends with what was skipped and why.
//
// Unlike general formatters it also finds the skips that the go command cannot see: a
// TestMain that gives up, and a test that leaves out a part. Both print SKIPPED,
// NOT TESTED or NOT COMPARED with the reason.
package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
)

func main() {
	file := flag.String("allow", "", "fail on each skip whose reason contains no line of this `file`")
	flag.Parse()
	r := newReport(os.Stdout)
	if *file != "" {
		text, err := os.ReadFile(*file)
		if err != nil {
			fmt.Fprintln(os.Stderr, "testreport:", err)
			os.Exit(2)
		}
		r.allowed = allowedBy(string(text))
	}
	r.read(os.Stdin)
	if !r.summary() {
		os.Exit(1)
	}
}

// allowedBy reads a list with one phrase on each line, and comments that begin with #.
func allowedBy(list string) func(reason string) bool {
	return func(reason string) bool {
		for line := range strings.Lines(list) {
			if line = strings.TrimSpace(line); line != "" && line[0] != '#' && strings.Contains(reason, line) {
				return true
			}
		}
		return false
	}
}
