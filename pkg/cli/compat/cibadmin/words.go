package cibadmin

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// words are those which Pacemaker's cibadmin has for an exit code; scripts look
// for them. What they mean in this case follows in a line of its own.
var words = map[int]string{
	exitcode.NoSuchObject: "No such device or address",
	exitcode.Exists:       "File exists",
	exitcode.Software:     "Invalid argument",
	exitcode.Config:       "Update does not conform to the configured schema",
	exitcode.Protocol:     "Protocol not supported",
	exitcode.Old:          "Update was older than existing configuration",
}

// failed gives an error the words known from the tool.
func failed(err error) error {
	if err == nil || errors.Is(err, source.ErrNoFile) {
		return err
	}
	code := source.ExitCode(err)
	if errors.Is(err, cib.ErrUsage) { // it asks for what cannot be: an unknown section, say
		code = exitcode.NoSuchObject
	}
	if errors.Is(err, cib.ErrPatch) {
		return cli.Explain(code, "Call failed: Application of update diff failed", err)
	}
	if w := words[code]; w != "" {
		return cli.Explain(code, "Call failed: "+w, err)
	}
	return &exitcode.Exit{Code: code, Err: fmt.Errorf("Call failed: %w", err)}
}

// dangerous refuses a command that needs --force.
func dangerous(what string) error {
	return cli.Explain(exitcode.Unsafe, "The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.",
		errors.New(what))
}

// incomplete tells that a command lacks its XML.
func incomplete() error {
	return cli.Explain(exitcode.Software, "Call failed: Invalid argument", errors.New("no XML is given: use -X TEXT, -x FILE or -p"))
}
