package fencing

import "github.com/quorate/quorate/pkg/auth/secrets"

// withSecrets returns a copy of the order with this node's secrets filled in. The
// order itself travels between nodes and keeps its placeholders.
func (o *Order) withSecrets() (*Order, error) {
	c := *o
	var err error
	c.Params, err = secrets.Resolve(o.Device, o.Params)
	return &c, err
}
