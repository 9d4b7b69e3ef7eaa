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

// catchUp waits until this replica has received all transactions of a server that has been demoted.
// A server that is stopped or replaced before that takes acknowledged commits with it.
// There is nothing to wait for if either server does not answer, or replication has failed.
func (c *request) catchUp(ctx context.Context, node string, patience time.Duration) error {
	here, err := c.stateWithin(ctx, "")
	if err != nil || !here.readOnly { // the primary is notified too, when a replica was writable by mistake
		return nil
	}
	host := c.address(ctx, node)
	there, err := c.stateWithin(ctx, host)
	if err != nil || !there.readOnly {
		return nil
	}
	behind := func() bool { return lacks(here.received, there.position) && lacks(here.position, there.position) }
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if behind() && here.broken() == "" && (here.primary != host || here.stalled()) {
		if here, err = c.fetchFrom(ctx, node, here.primary == host && here.io == "No"); err != nil {
			return err
		}
	}
	until(ctx, patience, 100*time.Millisecond, func() bool {
		if !behind() || here.stalled() {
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

// fetchFrom starts replication from a node, on a replica that was stopped by hand, cannot log in or has missed a promotion.
func (c *request) fetchFrom(ctx context.Context, node string, known bool) (_ mysqlState, err error) {
	if known {
		_, err = c.sql(ctx, "", "START SLAVE;")
	} else {
		err = c.follow(ctx, node)
	}
	if err != nil {
		return mysqlState{}, err
	}
	return mysqlLook(ctx, c)
}

// missedPrimary returns the primary's node if this replica follows another server or none, as after
// maintenance or a notification that timed out. The cluster and the server must agree on the primary.
func (c *request) missedPrimary(ctx context.Context, here mysqlState) string {
	if c.isProbe() || !here.readOnly {
		return ""
	}
	clone, err := askClone(ctx, c)
	if err != nil || !clone.managed || clone.promoted == "" {
		return ""
	}
	host := c.address(ctx, clone.promoted)
	if host == here.primary {
		return ""
	}
	if there, err := c.stateWithin(ctx, host); err != nil || there.readOnly {
		return ""
	}
	return clone.promoted
}

// watchRole is the monitor of a server with a role. It has a replica make up for a missed promotion.
func (c *request) watchRole(ctx context.Context, s mysqlState) error {
	end := time.Now().Add(c.opTimeout(30*time.Second) / 2)
	asking, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	node := c.missedPrimary(asking, s)
	if node == "" {
		return c.judge(ctx, s)
	}
	c.info("this replica has missed the promotion of %s, and follows it now", node)
	return c.followBy(ctx, node, end)
}

// followBy follows a node, or leaves that to the next monitor. A backup's lock can hold it up for long,
// and a failure would restart the server under that backup.
func (c *request) followBy(ctx context.Context, node string, end time.Time) error {
	bounded, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	err := c.follow(bounded, node)
	if err != nil && bounded.Err() != nil {
		c.info("%v; the next monitor tries again", err)
		c.promotionScore("")
		c.readers(ctx, false)
		return nil
	}
	return err
}

// responsive withdraws a server that does not answer, as on a full disk, from the choice of a primary.
func (c *request) responsive(ctx context.Context) bool {
	_, err := c.stateWithin(ctx, "")
	if role, _, _ := readState(stateFileIn(c, "mysql")); err != nil && role != rolePromoted {
		c.info("this replica is not promoted until its next monitor: %v", err)
		c.promotionScore("")
	}
	return err == nil
}

// applyReceived stops fetching, and waits until this replica has applied the transactions up to a position.
func (c *request) applyReceived(ctx context.Context, position string, end time.Time) (mysqlState, error) {
	// In the other order both threads could be stopped, which discards the transactions.
	if _, err := c.sql(ctx, "", "START SLAVE SQL_THREAD; STOP SLAVE IO_THREAD;"); err != nil {
		return mysqlState{}, err
	}
	for {
		out, err := c.sql(ctx, "", fmt.Sprintf("SELECT MASTER_GTID_WAIT(%s, 1) AS waited\\G", sqlText(position)))
		if err != nil {
			return mysqlState{}, err
		}
		s, err := mysqlLook(ctx, c)
		switch {
		case err != nil || fields(out)["waited"] == "0":
			return s, err
		case s.broken() != "":
			return s, s.refusal()
		case time.Now().After(end):
			return s, fmt.Errorf("this replica has not applied all that it was sent (%s) in time", position)
		}
	}
}

// refusal is why a replica whose replication has failed is not promoted. A transaction that cannot be
// applied needs the administrator: the hard error makes the cluster choose another node, whatever it prefers.
func (s *mysqlState) refusal() error {
	if s.cannotApply() {
		return notInstalled("this replica is not promoted: %s", s.broken())
	}
	return fmt.Errorf("this replica is not promoted: %s", s.broken())
}
