package finding

import (
	"slices"
	"time"
)

// Readiness is one node's latest check of whether it could take over the resources that
// may move to it.
type Readiness struct {
	// At is when the last complete round of checks ended. It is zero before the first.
	At time.Time `json:"at,omitzero"`
	// Obstacles would make a start or promotion on this node fail.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Unchecked are the resources of which something could not be checked, or has not been yet.
	Unchecked []Obstacle `json:"unchecked,omitempty"`
	// Setups are compared between the nodes.
	Setups []Setup `json:"setups,omitempty"`
	// Network is compared too. It is empty without floating addresses.
	Network Network `json:"network,omitzero"`
}

// Obstacle is a reason why a node could not take over a resource, or why that is not known.
type Obstacle struct {
	// Resource is the id of a primitive.
	Resource string `json:"resource"`
	Cause    Cause  `json:"cause"`
	// Text names neither the node nor the resource.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Starts tells that the start may succeed, although the cause usually makes it fail.
	Starts bool `json:"starts,omitempty"`
	// Traps tells that the service fails there in a way after which the cluster may try no other node.
	Traps bool `json:"traps,omitempty"`
}

// Unnoticed reports whether the start or promotion may succeed in spite of the obstacle.
// The cluster then tries no other node.
func (o Obstacle) Unnoticed() bool {
	return o.Starts || o.HindersPromotion() ||
		slices.Contains([]Cause{ContentMissing, CertificateExpired, OtherFilesystem, RouteMissing, ForwardingBlocked, PortBlocked}, o.Cause)
}

// The causes of an Obstacle.
const (
	AgentMissing   Cause = "agent-missing"   // the agent, init script or unit is not installed, not executable or masked
	SecretMissing  Cause = "secret-missing"  // the node lacks a secret parameter
	ProgramMissing Cause = "program-missing" // a program is not installed or not executable
	FileMissing    Cause = "file-missing"    // a configuration file or a directory is missing
	ConfigTest     Cause = "config-test"     // the service's own test rejects its configuration
	NotValid       Cause = "not-valid"       // the agent's validate-all fails; see [Readiness.Refutes]
	UserMissing    Cause = "user-missing"    // a user or group does not exist
	Permissions    Cause = "permissions"     // a file or directory has the wrong owner or mode
	NoNetwork      Cause = "no-network"      // the interface of an address is missing or down, or no route leads to it
	CannotMount    Cause = "cannot-mount"    // a device or the type of a file system is missing, or the mount point is unusable
	PortTaken      Cause = "port-taken"      // another process listens on the service's port
	NotWritable    Cause = "not-writable"    // a file system that the service writes to is full or read-only
	ImageMissing   Cause = "image-missing"   // the container runtime lacks the image
	KeyMismatch    Cause = "key-mismatch"    // a TLS key does not belong to its certificate

	// These do not count if the node that runs the resource has them too; see [Readiness.Refutes].
	ContentMissing     Cause = "content-missing"     // a document root, the target of a link or a file on a command line is missing or unreadable
	CertificateExpired Cause = "certificate-expired" // a TLS certificate that the configuration names has expired
	WrongPort          Cause = "wrong-port"          // the service does not listen where its monitor asks
)

// The causes of what is unchecked.
const (
	NotYetChecked    Cause = "not-yet-checked"   // its turn has not come
	NeedsPredecessor Cause = "needs-predecessor" // it depends on what another resource provides once that has started
	CheckHangs       Cause = "check-hangs"       // a check did not end in time
	NotCheckable     Cause = "not-checkable"     // only a start would tell
)

// The causes of a Problem that the readiness checks find. Its object is the resource.
const (
	RunsOutside  Cause = "runs-outside"  // an address, mount or service is active on a node where the cluster has not started it
	AddressTaken Cause = "address-taken" // another machine answers for a floating address
)

// CheckingVariable is set in the environment of an agent that a readiness check calls.
const CheckingVariable = "QUORATE_CHECKING"

// Refutes reports whether this node's result shows that another node's obstacle proves nothing:
// the resource runs here in spite of the same fault, such as a failing validate-all.
func (r *Readiness) Refutes(o Obstacle) bool {
	return r != nil && slices.Contains([]Cause{NotValid, ContentMissing, CertificateExpired, WrongPort, ReadOnlyDefault, TooFewStandbys}, o.Cause) &&
		slices.ContainsFunc(r.Unchecked, func(u Obstacle) bool { return u.Resource == o.Resource && u.Cause == o.Cause })
}
