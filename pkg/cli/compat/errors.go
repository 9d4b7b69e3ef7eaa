package compat

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Failed is an error with its code, in the tools' form: what is wrong, and the
// words for the code.
func Failed(code int, format string, a ...any) error {
	return exitcode.Errorf(code, "%s\nError performing operation: %s", fmt.Sprintf(format, a...), Message(code))
}

// Plain is an error of which only the code is known.
func Plain(code int) error {
	return exitcode.Errorf(code, "Error performing operation: %s", Message(code))
}

// Usage is an error in the options.
func Usage(format string, a ...any) error { return exitcode.Errorf(exitcode.Usage, format, a...) }

// Extra is the error for arguments that no option takes.
func Extra(args []string) error {
	var b strings.Builder
	b.WriteString("non-option ARGV-elements:")
	for i, a := range args {
		fmt.Fprintf(&b, "\n[%d of %d] %s", i+1, len(args), a)
	}
	b.WriteString("\n")
	return Usage("%s", b.String())
}

// Refuse says something without the name of the command before it, and returns the
// error that ends the command with a code and no further word.
func (t *Tool) Refuse(code int, format string, a ...any) error {
	t.Say(format, a...)
	return &exitcode.Exit{Code: code}
}
