package client

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/finding"
)

// Verbs for day-to-day operation. Their answer is JSON in Response.Data; see [Query].
const (
	// VerbMembers returns the Status of each other member that answers promptly.
	VerbMembers = "members"
	// VerbEvents returns the event log, oldest first.
	VerbEvents = "events"
	// VerbInspect runs the local checks of "quorate doctor" on Request.Node. For root
	// and hacluster only.
	VerbInspect = "inspect"
	// VerbFenceTest has Request.Node test the fence devices that it is responsible for,
	// or only Request.Resource, and returns the FenceTests.
	VerbFenceTest = "fence-test"
	// VerbStop begins an orderly stop of the daemon on Request.Node and of those on
	// Request.Others. For root and hacluster only.
	VerbStop = "stop"
)

// Observed is what one daemon measures about its surroundings.
type Observed struct {
	Links link.Diagnosis `json:"links"`
	// ConfigDigest identifies the meaning of the ha.cf that the daemon runs with.
	ConfigDigest string      `json:"config_digest"`
	FenceTests   []FenceTest `json:"fence_tests,omitempty"`
	// Quorum names the quorum rules in their order.
	Quorum []string `json:"quorum,omitempty"`
	// OldPrograms are the processes of the node whose program was replaced on disk.
	OldPrograms []OldProgram `json:"old_programs,omitempty"`
	// Initdead is how long after its start the daemon waits for nodes that it has never heard.
	Initdead time.Duration `json:"initdead_ns,omitempty"`
	// Takeover is nil only from version 0.2.0 and older, which quorate restart refuses.
	Takeover *Takeover `json:"takeover,omitempty"`
	// Files is what is wrong with ha.cf and authkeys on disk, which the next start would read.
	Files []finding.Finding `json:"files,omitempty"`
	// Readiness is nil in haresources mode.
	Readiness *finding.Readiness `json:"readiness,omitempty"`
	// Stop is "" unless the daemon is about to end.
	Stop StopState `json:"stop,omitempty"`
}

// StopState is how far the stop of a daemon has got.
type StopState string

const (
	// StopWished: the daemon is finding out whether the others keep quorum without it.
	StopWished StopState = "wished"
	// StopBegun: it is shutting down.
	StopBegun StopState = "begun"
)

// OldProgram is a process that runs a former version of the program's file.
type OldProgram struct {
	// Name is "daemon", or a command such as ldirectord.
	Name string `json:"name"`
	PID  int    `json:"pid"`
}

// FenceTest is the latest harmless test of one fence device for one target.
type FenceTest struct {
	Device string `json:"device"`
	Target string `json:"target"`
	// From is the node that ran it.
	From        string    `json:"from"`
	At          time.Time `json:"at"`
	LastSuccess time.Time `json:"last_success,omitzero"`
	// Error is "" if the test passed.
	Error string `json:"error,omitempty"`
	// NotListed tells that the device is not meant for this target: the configuration
	// leaves that to the device, and the device does not list it.
	NotListed bool `json:"not_listed,omitempty"`
}

// Query sends a request and decodes the JSON in its answer's Data.
func Query[T any](ctx context.Context, c *Client, req *Request) (answer T, err error) {
	resp, err := c.Do(ctx, req)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(resp.Data, &answer); err != nil {
		return answer, fmt.Errorf("answer of the cluster daemon to %q: %w", req.Verb, err)
	}
	return answer, nil
}

// Takeover is how long the other nodes would wait if a node were lost.
type Takeover struct {
	// After counts from its last heartbeat.
	After time.Duration `json:"after_ns"`
	// Addresses is the shorter time of addresses that no service needs, 0 if there is none.
	Addresses time.Duration `json:"addresses_ns,omitempty"`
	// Hold is how much longer the service with the latest deadline waits.
	Hold time.Duration `json:"hold_ns,omitempty"`
	// Unbounded tells that a service has no deadline, and waits for fencing or a confirmation.
	Unbounded bool `json:"unbounded,omitempty"`
}
