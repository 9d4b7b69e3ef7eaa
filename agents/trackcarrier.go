package agents

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"
)

// carrierReturns tells when the interface of each address last regained carrier, by resource.
// One that has never lost it is not listed.
type carrierReturns map[string]time.Duration

// notReturned stands for an interface that is still without carrier.
const notReturned time.Duration = -1

func carrierFile(runDir string) string {
	return stateFile(&Env{Instance: "all", RunDir: runDir}, "TrackCarrier")
}

func readCarrierReturns(runDir string) (returns carrierReturns, err error) {
	text, found, err := readState(carrierFile(runDir))
	if found {
		err = json.Unmarshal([]byte(text), &returns)
	}
	return returns, err
}

// NoteNoCarrier tells the Track resources of this node which address resources are without
// carrier now; all others have it. The daemon calls it, as a monitor would miss a short loss.
func NoteNoCarrier(runDir string, resources []string) error {
	before, unreadable := readCarrierReturns(runDir)
	now := carrierReturns{}
	for id, at := range before {
		if at == notReturned {
			at = sinceBoot()
		}
		now[id] = at
	}
	for _, id := range resources {
		now[id] = notReturned
	}
	if unreadable == nil && maps.Equal(before, now) {
		return nil
	}
	text, err := json.Marshal(now)
	if err != nil {
		return err
	}
	return writeState(carrierFile(runDir), string(text))
}

// steadyCarrier is the part of the check steady that is about the parameter steady_carrier.
func steadyCarrier(c *request) error {
	returns, err := readCarrierReturns(c.RunDir)
	if err != nil {
		return fmt.Errorf("the state of the carriers is unknown: %w", err)
	}
	for id := range strings.FieldsSeq(c.str("steady_carrier")) {
		if at, lost := returns[id]; lost && (at == notReturned || sinceBoot()-at < c.seconds("steady_for")) {
			return fmt.Errorf("the interface of %s has not had carrier for %s yet", id, c.seconds("steady_for"))
		}
	}
	return nil
}
