package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Errors of [Client.Store]. After any other, nothing was changed.
var (
	// ErrConflict means that nothing was stored, because another write came first.
	ErrConflict = errors.New("the record has changed since it was read")
	// ErrUnknownOutcome means that the value may be stored, now or later, until another write succeeds.
	ErrUnknownOutcome = errors.New("it is unknown whether the record was stored")
)

// Store replaces the register of a primitive if it still has the revision expect, which is 0 if there
// is none. It returns the new revision when a quorum has it on disk. Only root may ask.
func (c *Client) Store(ctx context.Context, primitive string, expect uint64, value string) (revision uint64, err error) {
	resp, err := c.Do(ctx, &Request{Verb: VerbStore, Resource: primitive, Revision: expect, Edit: []byte(value)})
	switch {
	case err == nil:
		return resp.Revision, nil
	case resp == nil || resp.Code == exitcode.Timeout:
		return 0, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	case resp.Code == exitcode.Old:
		return 0, &exitcode.Exit{Code: resp.Code, Err: ErrConflict}
	}
	return 0, err
}
