package agents

import (
	"context"
	"fmt"
	"time"
)

// answerBound is how long a switchover waits for a server that may be hung or gone.
const answerBound = 5 * time.Second

// stateWithin asks the server on a host, or the local one for "", and gives up after answerBound.
func (c *request) stateWithin(ctx context.Context, host string) (mysqlState, error) {
	ctx, cancel := context.WithTimeout(ctx, answerBound)
	defer cancel()
	out, err := c.sql(ctx, host, askState)
	if err != nil {
		return mysqlState{}, err
	}
	return parseMySQL(out)
}

// catchUp waits until this replica has received all transactions of the read-only server that it
// follows. A server that is stopped or replaced before that takes acknowledged commits with it.
// There is nothing to wait for if either server does not answer, or replication is stopped.
func (c *request) catchUp(ctx context.Context, node string, patience time.Duration) error {
	here, err := c.stateWithin(ctx, "")
	if err != nil || here.primary != c.address(ctx, node) {
		return nil
	}
	there, err := c.stateWithin(ctx, here.primary)
	if err != nil || !there.readOnly {
		return nil
	}
	behind := func() bool { return lacks(here.received, there.position) && lacks(here.position, there.position) }
	until(ctx, patience, 100*time.Millisecond, func() bool {
		if !behind() || here.io == "No" {
			return true
		}
		if now, err := c.stateWithin(ctx, ""); err == nil {
			here = now
		}
		return false
	})
	if behind() {
		return fmt.Errorf("this replica has received %q of the transactions of %s, which has %q", here.received, node, there.position)
	}
	return nil
}
