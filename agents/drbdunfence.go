package agents

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// Both count monitors that find the constraint on a mirror that is in sync. The first leaves
// the handler time to finish, and the second keeps a broken handler from causing a loop.
const (
	reconnectAfter = 3
	reconnectEvery = 30
)

func drbdFencedFile(c *request) string { return stateFileIn(c, "drbd-fenced") }

// drbdRepeatUnfence reconnects a secondary that has caught up but is still kept from promotion, which
// makes DRBD call its unfence handler again. That handler fails while the primary has no quorum.
// Deleting the constraint from here instead could remove the one for the next disconnection.
func drbdRepeatUnfence(ctx context.Context, c *request, s drbdState) error {
	ctx, cancel := context.WithTimeout(ctx, c.opTimeout(20*time.Second)/2)
	defer cancel()
	file := drbdFencedFile(c)
	text, _, err := readState(file)
	if err != nil {
		return err
	}
	seen, _ := strconv.Atoi(text) // none is 0
	// At this count the last monitor was interrupted, and may have left DRBD disconnected.
	if seen%reconnectEvery != reconnectAfter {
		if !s.followsInSync() {
			return nil
		}
		if fenced, err := drbdAwaitsUnfence(ctx, c); err != nil || !fenced {
			return errors.Join(err, dropState(file))
		}
		seen++
		if err := writeState(file, strconv.Itoa(seen)); err != nil || seen%reconnectEvery != reconnectAfter {
			return err
		}
		c.info("%s is up to date, but the constraint of its fence handler is still there: reconnecting", c.str("drbd_resource"))
	}
	_, disconnectErr := drbdadm(ctx, c, "disconnect")
	if _, err := drbdadm(ctx, c, "connect"); err != nil {
		return errors.Join(disconnectErr, err)
	}
	return writeState(file, strconv.Itoa(seen+1))
}

// drbdAwaitsUnfence tells whether the fence handler's constraint exists, and a handler that would remove it.
func drbdAwaitsUnfence(ctx context.Context, c *request) (bool, error) {
	out, err := c.command(ctx, "cibadmin", "--query", "--scope", "constraints")
	if err != nil {
		return false, err
	}
	constraints, err := cib.ParseText(out, "cibadmin")
	if err != nil {
		return false, err
	}
	if !slices.ContainsFunc(constraints.All("rsc_location"), func(l *cib.Element) bool {
		return l.ID() == "drbd-fence-by-handler-"+c.str("drbd_resource")+"-"+l.Get("rsc")
	}) {
		return false, nil
	}
	config, err := drbdadm(ctx, c, "dump")
	return strings.Contains(config, "unfence-peer"), err
}
