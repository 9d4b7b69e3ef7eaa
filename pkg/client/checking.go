package client

import (
	"os"
	"slices"

	"github.com/quorate/quorate/pkg/finding"
)

// withheld reports whether a request is dropped because it comes from an agent that a readiness
// check has called. Some agents set attributes or scores in a probe, and a check must move nothing.
func withheld(verb string) bool {
	return os.Getenv(finding.CheckingVariable) != "" &&
		!slices.Contains([]string{VerbCIB, VerbStatus, VerbAttrs, VerbController, VerbClient, VerbVersion, VerbHistory}, verb)
}
