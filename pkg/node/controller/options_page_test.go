package controller

import (
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// TestDocumentedDefaults compares the controller's timers with their defaults in docs/options.md.
func TestDocumentedDefaults(t *testing.T) {
	page, err := os.ReadFile("../../../docs/options.md")
	if err != nil {
		t.Fatal(err)
	}
	for option, want := range map[string]time.Duration{
		"dc-deadtime": dcDeadtime, "election-timeout": electionTimeout, "cluster-recheck-interval": recheckInterval,
		"join-integration-timeout": joinBound, "join-finalization-timeout": finalization, "shutdown-escalation": shutdownEscalation,
	} {
		row := regexp.MustCompile("(?m)^\\|`" + option + "`\\|time\\|`([^`]+)`").FindSubmatch(page)
		if row == nil {
			t.Errorf("%s has no default on the page", option)
		} else if got, err := cib.ParseInterval(string(row[1])); err != nil || got != want {
			t.Errorf("the page gives %s the default %s; it is %v", option, row[1], want)
		}
	}
}
