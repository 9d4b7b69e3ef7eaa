package finding

import "os"

// Operation is a request that carries out a remedy, or one step of it. The console offers it as a button.
type Operation struct {
	Do       Action `json:"do"`
	Resource string `json:"resource,omitempty"`
	Node     string `json:"node,omitempty"`
	Name     string `json:"name,omitempty"`
	Value    string `json:"value,omitempty"`
}

// Action is what an [Operation] does.
type Action string

// The actions, with the fields of Operation that they use.
const (
	Retry          Action = "retry"            // Resource
	RetryNode      Action = "retry-node"       // Node
	ClearMoves     Action = "clear"            // Resource
	Start          Action = "start"            // Resource
	Stop           Action = "stop"             // Resource
	Online         Action = "online"           // Node
	EndMaintenance Action = "end-maintenance"  // Resource, or "" for the cluster
	SetOp          Action = "set-op"           // Resource, Name as in start.timeout, Value
	SetMeta        Action = "set-meta"         // Resource, Name, Value
	SetOption      Action = "set-option"       // Name, Value
	AddFenceDevice Action = "add-fence-device" // none
	EnableFencing  Action = "enable-fencing"   // none
	DisableFencing Action = "disable-fencing"  // none
	TestFence      Action = "test-fence"       // Resource
	ConfirmOff     Action = "confirm-off"      // Node
)

// does is the operations of a [Kind]. Their fields use its arguments as $name.
type does []Operation

func (list does) with(value func(name string) string) (out []Operation) {
	for _, o := range list {
		out = append(out, Operation{o.Do, os.Expand(o.Resource, value), os.Expand(o.Node, value), os.Expand(o.Name, value), os.Expand(o.Value, value)})
	}
	return out
}
