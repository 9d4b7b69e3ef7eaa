package definition

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/pkg/postgres"
)

// StatusAttribute returns the transient attribute in which each supervisor publishes its [Status].
func StatusAttribute(name string) string { return "#pg-" + name }

// Status is what a supervisor publishes about its server.
type Status struct {
	postgres.Report
	// Addresses are the node's own, at which the other servers reach this one.
	Addresses []netip.Addr `json:"addresses,omitempty"`
	// Version is that of the running server, such as 15.14.
	Version string `json:"version,omitempty"`
	// Started is when the postmaster was started; zero while none runs.
	Started time.Time `json:"started,omitzero"`

	// Replayed, ReplayDelay and Streaming describe a standby.
	Replayed    postgres.LSN  `json:"replayed,omitempty"`
	ReplayDelay time.Duration `json:"replay_delay,omitempty"`
	Streaming   bool          `json:"streaming,omitempty"`

	// Applied is the [Spec.Digest] of the definition that the server has loaded. PendingRestart is
	// up to date for it: the names of the settings whose new values need a restart, sorted.
	Applied        string   `json:"applied,omitempty"`
	PendingRestart []string `json:"pending_restart,omitempty"`
	// Limits are the values in force of [StandbyLimits].
	Limits map[string]int `json:"limits,omitempty"`

	// Progress is that of a copy or a rewind.
	Progress Progress `json:"progress,omitzero"`
	// Error is why the last step failed, until one succeeds.
	Error string `json:"error,omitempty"`
	// LostSlots are the users' replication slots that a promotion would not carry over.
	LostSlots []string `json:"lost_slots,omitempty"`
	// HoldingSlots and InvalidSlots are the users' unused slots on the primary that hold much WAL, and that have lost it.
	HoldingSlots []string `json:"holding_slots,omitempty"`
	InvalidSlots []string `json:"invalid_slots,omitempty"`
	// KeptAside are the directories with this server's earlier data or diverged WAL.
	KeptAside []string `json:"kept_aside,omitempty"`

	// Lags, by standby, and WaitsFor, as in [postgres.Local], describe a primary.
	Lags     map[string]Lag `json:"lags,omitempty"`
	WaitsFor []string       `json:"waits_for,omitempty"`
}

// Progress counts bytes. Total is an estimate, and 0 while unknown.
type Progress struct {
	Done  int64 `json:"done"`
	Total int64 `json:"total"`
}

// Lag is how many bytes of the primary's WAL a standby that streams has yet to flush and to replay.
type Lag struct {
	Flush  int64 `json:"flush"`
	Replay int64 `json:"replay"`
}

// Encode returns the value of the attribute.
func (s Status) Encode() string {
	text, _ := json.Marshal(s) // it has no type that can fail
	return string(text)
}

// State is what a document's status section says about a database.
type State struct {
	// Record has the Revision that a write must expect; both are zero if none is shown.
	Record   postgres.Record
	Revision uint64
	// Statuses are those of the nodes that are online.
	Statuses map[string]Status
}

// ReadState returns the record and the statuses. A status that cannot be read has only an Error.
// If the record cannot be read, that is an error, and nobody may act as if there were none.
func ReadState(root *cib.Element, name string) (State, error) {
	s := State{Statuses: map[string]Status{}}
	for _, n := range root.First("status").All("node_state") {
		text, ok := values(n.First("transient_attributes"), "instance_attributes")[StatusAttribute(name)]
		if !ok || !cib.PresenceOf(n, "crmd").Up || !cib.PresenceOf(n, "in_ccm").Up {
			continue
		}
		var status Status
		if err := json.Unmarshal([]byte(text), &status); err != nil {
			status = Status{Error: "its status cannot be read: " + err.Error()}
		}
		s.Statuses[n.Get("uname")] = status
	}
	if r := register.Of(root, name); r.Revision != 0 {
		s.Revision = r.Revision
		if err := json.Unmarshal([]byte(r.Value), &s.Record); err != nil {
			return s, fmt.Errorf("the record of %s cannot be read: %w", name, err)
		}
	}
	return s, nil
}

// Reports returns the part of the statuses that the core decides by.
func (s State) Reports() postgres.Reports {
	reports := postgres.Reports{}
	for node, status := range s.Statuses {
		reports[node] = status.Report
	}
	return reports
}

// EncodeRecord returns a record as it is stored.
func EncodeRecord(r postgres.Record) string {
	text, _ := json.Marshal(r) // strings and numbers only
	return string(text)
}
