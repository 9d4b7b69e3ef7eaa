package controller

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/fencing"
)

// Kinds of messages between controllers.
const (
	msgJoinOffer   = "join_offer"   // DC to member: tell what you run
	msgJoinRequest = "join_request" // member to DC: history, attributes, in flight
	msgJoinAck     = "join_ack_nack"
	msgCommand     = "cmd"          // DC to member: execute an operation
	msgResult      = "result"       // member to DC: an operation ended
	msgAttr        = "attr"         // member to DC: my attribute has this value
	msgAttrSet     = "attr_set"     // DC to member: keep this attribute
	msgStatus      = "status"       // DC to member: node_state elements to show
	msgShutdown    = "req_shutdown" // member to DC: I want to leave
	msgDoShutdown  = "do_shutdown"  // DC to member: you may leave now
	msgForget      = "lrm_forget"   // anyone to member: clean the history of a resource
	msgUnlock      = "lrm_unlock"   // member to DC: give up the lock of a resource to a node that is down
	// DC to member: the last failure of a resource is over
	msgForgetFailure = "lrm_forget_failure"
	msgFencing       = "fencing"   // DC to member: what is known of fencing
	msgFence         = "st_fence"  // DC to member: fence a node by a device
	msgFenced        = "st_notify" // member to DC: how that ended

	msgStatusLost = "status_lost"     // member to DC: a delta is missing, send the whole status
	msgStatusSeen = "status_seen"     // member to DC: I have the status with this serial
	msgForgetMany = "lrm_forget_many" // anyone to member: lrm_forget for several resources
	msgRejoin     = "rejoin"          // member to DC: I was out of this view for a time, ask everyone anew
	msgForgotten  = "lrm_forgotten"   // member to DC: the answer to that
	msgHandOver   = "hand_over"       // leaving DC to member: confirm that you have my last status
	msgRegisters  = "registers"       // DC to member: a quorum has stored these
	msgHandedOver = "handed_over"     // member to DC: I have it
)

// message is one message between controllers. Every message carries the view
// it belongs to; one of another view is not obeyed.
type message struct {
	Kind     string       `json:"kind"`
	Instance ccm.Instance `json:"instance"`
	// Calendar is what the calendar of the DC shows as it sends, in milliseconds since
	// 1970. All dates in messages to and from the DC are in its calendar.
	Calendar int64 `json:"calendar,omitempty"`
	// Round counts how often the DC has gathered the members of this view, which it does
	// anew when the voters change (what a DC sends, join_request). Who has answered one
	// round obeys no command of an earlier one.
	Round uint64 `json:"round,omitempty"`

	// Node is the one that is down (lrm_unlock).
	Node string `json:"node,omitempty"`
	// UUID is the sender's node id (join_request).
	UUID string `json:"uuid,omitempty"`
	// Resources are lrm_resource elements as text: all of the node
	// (join_request), or the whole of the resource named (result).
	Resources []string `json:"resources,omitempty"`
	// Digests stand for lrm_resource elements: those that the DC has of the node
	// (join_offer), and those of them that are still right (join_request).
	Digests []byte `json:"digests,omitempty"`
	// Attrs are transient attributes (join_request, attr, attr_set); a nil
	// value deletes.
	Attrs map[string]*string `json:"attrs,omitempty"`
	// Leaving tells that the sender has asked to shut down (join_request).
	Leaving bool `json:"leaving,omitempty"`
	// Timeouts are the timeouts and delays of what is in flight, in milliseconds, by
	// transition key (join_request).
	Timeouts map[string]int64 `json:"timeouts,omitempty"`
	// Candidate is a configuration found on the sender's disk that the cluster
	// does not know yet (join_request).
	Candidate string `json:"candidate,omitempty"`
	// Command is the operation to execute (cmd).
	Command *Command `json:"command,omitempty"`
	// TransitionKey names the operation that ended (result) or had failed
	// (lrm_forget_failure), and an order (st_fence, st_notify).
	TransitionKey string `json:"key,omitempty"`
	// OpKey, Operation and IntervalMS name the operation (result); for lrm_forget see
	// Machine.Cleanup.
	OpKey      string `json:"op_key,omitempty"`
	Operation  string `json:"op,omitempty"`
	IntervalMS int64  `json:"interval,omitempty"`
	// RC and Status are how it ended (result).
	RC     int `json:"rc,omitempty"`
	Status int `json:"status,omitempty"`
	// OwnStops counts the stops that the sender has reported in this life and
	// that no DC asked for (join_request, result).
	OwnStops uint64 `json:"own_stops,omitempty"`
	// Refused is the reason why a command was not executed (result), or an order
	// failed (st_notify).
	Refused string `json:"refused,omitempty"`
	// Resource names a resource (lrm_forget, lrm_forget_failure, result).
	Resource string `json:"resource,omitempty"`
	// Fencing is what the sender knows of fencing (join_request, join_ack_nack, fencing).
	Fencing *fencing.History `json:"fencing,omitempty"`
	// Striking names the work of fence devices that is under way (join_request).
	Striking []string `json:"striking,omitempty"`
	// Struck names the work of fence devices that has ended and that clients had asked
	// for (join_request).
	Struck []string `json:"struck,omitempty"`
	// Tickets tells whether the tickets in the configuration count (join_request, status).
	// Version 0.3.0 takes a sender that leaves it out for an older one.
	Tickets bool `json:"tickets"`
	// Registers are all that there are (registers).
	Registers register.Set `json:"registers,omitempty"`
	// Order is what a fence device is asked to do (st_fence).
	Order *fencing.Order `json:"order,omitempty"`
	// Rejoined tells that the target of the order is back, so the work must not begin if it has not yet (st_fence).
	Rejoined bool `json:"rejoined,omitempty"`
	// Superseded tells that the level of the order has been edited, so a success that is still to come is no proof (st_fence).
	Superseded bool `json:"superseded,omitempty"`
	// Later tells that the refused order is to be given again, and to no other member meanwhile (the answer to st_fence).
	Later bool `json:"later,omitempty"`
	// Deltas apply to the status with the previous Serial (status).
	Deltas []nodeDelta `json:"deltas,omitempty"`
	Serial uint64      `json:"serial,omitempty"`
	// TakesDeltas and Expects are always set, or a DC of 0.3.0 takes the sender for an older one (join_request).
	TakesDeltas bool `json:"takes_deltas,omitempty"`
	Expects     bool `json:"expects,omitempty"`
	// Owed are the notifications that the sender still waits for (join_request).
	Owed owedNotifications `json:"owed,omitempty"`
	// Names are resources (lrm_forget_many, lrm_forgotten).
	Names []string `json:"names,omitempty"`
	// Confirm asks for an answer that the message has arrived (status).
	Confirm bool `json:"confirm,omitempty"`
	// Whole tells that this is the whole status (status).
	Whole bool `json:"whole,omitempty"`
	// NumUpdates is the version of the status beside the configuration whose
	// version is Config (status).
	NumUpdates uint64 `json:"num_updates,omitempty"`
	Config     string `json:"config,omitempty"`

	// encoded, if not nil, is shared by the copies that go to several members.
	encoded *[]byte
}

// Command is an operation that the DC asks a member to execute.
type Command struct {
	// Operation is the agent's action, or "cancel" or "delete".
	Operation             string            `json:"op"`
	Resource              string            `json:"rsc"`
	Class, Provider, Type string            `json:",omitempty"`
	Params                map[string]string `json:"params,omitempty"`
	// IntervalMS, TimeoutMS and StartDelayMS are milliseconds.
	IntervalMS   int64 `json:"interval,omitempty"`
	TimeoutMS    int64 `json:"timeout,omitempty"`
	StartDelayMS int64 `json:"start_delay,omitempty"`
	// CancelOp is the operation to cancel, for "cancel".
	CancelOp      string `json:"cancel,omitempty"`
	TransitionKey string `json:"key"`
	// OwnStops is how many of the member's own stops the DC knew of when it gave
	// the command; nil if it does not count them.
	OwnStops *uint64 `json:"own_stops,omitempty"`
}

// Gated reports whether the operation may bring a resource up, and so needs the
// certificate of the lost nodes and a confirmed lease.
func Gated(operation string) bool {
	switch operation {
	case "start", "promote", "migrate_to", "migrate_from", lrmcore.Incoming:
		return true
	}
	return false
}

// presumes reports whether the operation is right only where the resources are as the
// DC knew them: whatever is no stop, no probe and no notification. A monitor that is to
// repeat would find failed what the node itself has stopped.
func presumes(op *lrmcore.Op) bool {
	switch op.Name {
	case "stop", "notify":
		return false
	case "monitor":
		return op.Interval > 0
	}
	return true
}

func (m *message) encode() []byte {
	if m.encoded != nil && *m.encoded != nil {
		return *m.encoded
	}
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)              // most of the text is XML
	if err := enc.Encode(m); err != nil { // only strings, numbers and maps: cannot fail
		panic(err)
	}
	if m.encoded != nil {
		*m.encoded = buf.Bytes()
	}
	return buf.Bytes()
}

func decodeMessage(b []byte) (*message, error) {
	m := new(message)
	if err := json.Unmarshal(b, m); err != nil {
		return nil, fmt.Errorf("message of a controller: %w", err)
	}
	return m, nil
}
