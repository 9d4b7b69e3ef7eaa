package proc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
)

// Program is a program that is executed as a script of an agent is: with a whole
// environment of its own, its output bounded, and killed with all it started when
// its time is over.
type Program struct {
	File       string
	Args, Env  []string
	Credential *syscall.Credential // nil: as this process
	// Limit is how many bytes of the output are kept; 0 is as for an agent.
	Limit int
}

// Run executes the program until it ends or ctx does. It returns its exit code
// and the end of its output; an error names what ended it otherwise.
func (p Program) Run(ctx context.Context) (rc int, output string, err error) {
	out := &Tail{Limit: cmp.Or(max(p.Limit, 0), OutputLimit)}
	e, err := (&Process{Place: Apart(), File: p.File, Args: p.Args, Env: p.Env, credential: p.Credential, Stdout: out, Stderr: out, Hide: strings.Clone}).Run(ctx)
	switch {
	case err != nil:
		return -1, "", err
	case e.Cause != nil && errors.Is(e.Cause, context.DeadlineExceeded):
		return -1, out.Text(), fmt.Errorf("%s did not end in time and was killed; running were: %s", p.File, e.Tree)
	case e.Cause != nil:
		return -1, out.Text(), fmt.Errorf("%s was killed: %w", p.File, e.Cause)
	case e.Signal != 0:
		return -1, out.Text(), fmt.Errorf("%s was ended by signal %d (%s)", p.File, int(e.Signal), e.Signal)
	}
	return e.RC, out.Text(), nil
}
