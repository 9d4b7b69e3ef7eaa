package crm

import (
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// scoreRetry is the pause between attempts to store a promotion score.
const scoreRetry = 100 * time.Millisecond

// store makes the edit that sets an attribute. A recurring monitor that sets a promotion
// score waits for quorum, for up to half of its timeout. PAF ignores the exit code and polls
// until it reads its value, so a refusal during a short outage would time out the monitor
// of a healthy primary.
func (c *call) store(ctx context.Context, name string, op cib.Op) error {
	interval, _ := strconv.Atoi(os.Getenv("OCF_RESKEY_CRM_meta_interval")) // 0 outside an agent
	timeout, _ := strconv.Atoi(os.Getenv("OCF_RESKEY_CRM_meta_timeout"))
	deadline := time.Now()
	if interval > 0 && strings.HasPrefix(name, "master-") {
		deadline = deadline.Add(time.Duration(timeout) * time.Millisecond / 2)
	}
	for {
		err := source.Edit(ctx, c.t.Env, op)
		if err == nil || ctx.Err() != nil || time.Until(deadline) < scoreRetry {
			return err
		}
		if code := source.ExitCode(err); code != exitcode.Quorum && code != exitcode.Timeout {
			return err
		}
		time.Sleep(scoreRetry)
	}
}
