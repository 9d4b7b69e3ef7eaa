package cibadmin

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
)

// words are those which Pacemaker's cibadmin has for an exit code; scripts look
// for them. What they mean in this case follows in a line of its own.
var words = map[int]string{
	cli.ExitNoSuchObject: "No such device or address",
	cli.ExitExists:       "File exists",
	cli.ExitSoftware:     "Invalid argument",
	cli.ExitConfig:       "Update does not conform to the configured schema",
	cli.ExitProtocol:     "Protocol not supported",
	cli.ExitOld:          "Update was older than existing configuration",
}

// failed gives an error the words known from the tool.
func failed(err error) error {
	if err == nil || errors.Is(err, source.ErrNoFile) {
		return err
	}
	code := source.ExitCode(err)
	if errors.Is(err, cib.ErrUsage) { // it asks for what cannot be: an unknown section, say
		code = cli.ExitNoSuchObject
	}
	if errors.Is(err, cib.ErrPatch) {
		return cli.Explain(code, "Call failed: Application of update diff failed", err)
	}
	if w := words[code]; w != "" {
		return cli.Explain(code, "Call failed: "+w, err)
	}
	return &cli.Exit{Code: code, Err: fmt.Errorf("Call failed: %w", err)}
}

// dangerous refuses a command that needs --force.
func dangerous(what string) error {
	return cli.Explain(cli.ExitUnsafe, "The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.",
		errors.New(what))
}

// incomplete tells that a command lacks its XML.
func incomplete() error {
	return cli.Explain(cli.ExitSoftware, "Call failed: Invalid argument", errors.New("no XML is given: use -X TEXT, -x FILE or -p"))
}
