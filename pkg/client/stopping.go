package client

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// leasePoll is how often an edit in an agent's stop looks whether its node still has a lease.
const leasePoll = 100 * time.Millisecond

// watchLease ends an edit that an agent's stop makes once the node has no lease, until the returned
// function is called. No quorum answers then, and a stop that waited for one would get the node reset.
func (c *Client) watchLease(req *Request) (stop func()) {
	if req.Verb != VerbEdit || c.path == "" || os.Getenv("QUORATE_STOP") == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(leasePoll):
			}
			if s, err := StatusAt(ctx, filepath.Dir(c.path)); err == nil && !s.Partial && !s.Lease.Valid && ctx.Err() == nil {
				c.hung.Store(new(exitcode.Errorf(exitcode.Quorum, "no quorum answers this node, so a stop does not wait for this change; whether it takes effect is unknown")))
				c.conn.Close()
				return
			}
		}
	}()
	return cancel
}
