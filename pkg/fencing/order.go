package fencing

import "time"

// Order is what one device is asked to do to one node.
type Order struct {
	// Target is the node, Action reboot, off or on.
	Target string `json:"target"`
	Action string `json:"action"`
	// Device is the id of the device, Agent its agent, and Params are its parameters.
	Device string            `json:"device"`
	Agent  string            `json:"agent"`
	Params map[string]string `json:"params,omitempty"`
	// Port is the name by which the device knows the target. Argument is the parameter
	// that says it: "" stands for plug, or port where the agent has no plug, and none
	// for no parameter.
	Port     string `json:"port"`
	Argument string `json:"argument,omitempty"`
	// Check tells how the device says whether it knows the target: dynamic-list, status,
	// "" for whichever it can, and none where that is known.
	Check string `json:"check,omitempty"`
	// Timeout is for all tries together, of which there are Tries at most.
	Timeout time.Duration `json:"timeout_ns"`
	Tries   int           `json:"tries"`
	// Least and Most bound the delay that the DC gives it; what lies between is random.
	Least time.Duration `json:"least_ns,omitempty"`
	Most  time.Duration `json:"most_ns,omitempty"`
	// Client is the program that wants it, on the node Origin.
	Client string `json:"client,omitempty"`
	Origin string `json:"origin,omitempty"`
	// Again tells that the same request has been made to another DC before: who has done
	// the work for it does not do it twice.
	Again bool `json:"again,omitempty"`
	// Final tells that the target is fenced once this is done. Then is what its member does
	// afterwards: it turns the target on again, if that is possible.
	Final bool    `json:"final,omitempty"`
	Then  []Order `json:"then,omitempty"`
	// EndsReboot marks an order of Then. It is skipped where "on" would undo the fence.
	EndsReboot bool `json:"ends_reboot,omitempty"`
	// Unfences tells that the device only takes the target's access, and must give it back later.
	Unfences bool `json:"unfences,omitempty"`

	// Self is the node that carries the order out, RunDir the run directory of its daemon.
	// That node fills them in.
	Self   string `json:"-"`
	RunDir string `json:"-"`

	// On are the nodes on which the device is active, Banned those that may not use it.
	On     []string `json:"on,omitempty"`
	Banned []string `json:"banned,omitempty"`
	// Limit is how many orders the device carries out at a time, -1 for any number.
	Limit int `json:"limit,omitempty"`
}

// Name says which work it is: the same work ordered twice is done once.
func (o *Order) Name() string { return o.Action + " " + o.Target + " by " + o.Device }

// Patience is how long an answer may take.
func (o *Order) Patience() time.Duration { return o.Timeout + 15*time.Second }
