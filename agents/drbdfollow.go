package agents

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// followAction is the action of the process that keeps the promotion score in step with
// DRBD's events while the resource is up: what a peer's death or a finished resync means
// for this node need not wait for the next monitor.
const followAction = "follow"

func drbdFollowerFile(c *request) string { return stateFileIn(c, "drbd-follower") }

func drbdFollower(c *request) (int, error) { return pidOf(drbdFollowerFile(c)) }

// drbdFollowed sees to it that the process runs.
func drbdFollowed(c *request) error {
	if pid, err := drbdFollower(c); err != nil || pid > 0 {
		return err
	}
	p, err := c.detached(followAction)
	if err != nil {
		return fmt.Errorf("the events of %s are not followed: %w", c.str("drbd_resource"), err)
	}
	if err := writeState(drbdFollowerFile(c), strconv.Itoa(p.Pid)); err != nil {
		_ = p.Kill()
		return err
	}
	return p.Release()
}

// drbdForsaken ends the process.
func drbdForsaken(ctx context.Context, c *request) error {
	pid, err := drbdFollower(c)
	if err == nil && pid > 0 {
		err = endProcess(ctx, c, pid, time.Second)
	}
	return errors.Join(err, dropState(drbdFollowerFile(c)))
}

// drbdFollow reads events until the resource is gone, or it is told to end.
func drbdFollow(ctx context.Context, c *request) error {
	file, err := program("drbdsetup")
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, file, "events2", c.str("drbd_resource"))
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := realtime.Start(cmd); err != nil {
		return err
	}
	err = c.followEvents(out)
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // that it was killed
	return err
}

// followEvents sets the promotion score whenever events change it. Events that come
// together count together.
func (c *request) followEvents(events io.Reader) error {
	view := drbdView{resource: c.str("drbd_resource")}
	last := "not told yet"
	for r := bufio.NewReader(events); ; {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		view.apply(line)
		if !view.whole || r.Buffered() > 0 {
			continue
		}
		s, up, err := view.state()
		if err != nil || !up {
			return err
		}
		if score := drbdScore(c, &s); score != last {
			last = score
			c.promotionScore(score)
		}
	}
}
