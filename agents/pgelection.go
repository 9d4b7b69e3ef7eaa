package agents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// notify corrects the script's election. The script uses other notifications than those of a
// promotion only to start crashed servers, a primary as a primary, so it does not get them.
func (s pgServer) notify(ctx context.Context) error {
	if running, _ := s.processes(); !running || s.Params["CRM_meta_notify_operation"] != "promote" {
		return nil
	}
	if s.Params["CRM_meta_notify_type"] != "pre" {
		return s.paf(ctx, "notify")
	}
	// A server that has just started must first find the end of its own WAL.
	var local pgStandby
	var err error
	until(ctx, s.opTimeout(time.Minute)/2, 200*time.Millisecond, func() bool {
		local, err = s.standby(ctx)
		return !errors.Is(err, errReplaying)
	})
	return errors.Join(s.paf(ctx, "notify"), s.publishPosition(ctx, local, err))
}

// publishPosition replaces the position by which PAF elects the next primary. PAF takes the timeline
// of the last checkpoint and the last record received, which after a restart is the start of a WAL
// segment. After a power failure it could thus elect a server that lacks acknowledged commits.
func (s pgServer) publishPosition(ctx context.Context, local pgStandby, unknown error) error {
	attribute := []string{"attrd_updater", "--private", "--lifetime", "reboot", "--name", "lsn_location-" + s.Instance}
	if unknown != nil { // the promotion then waits, and fails
		_, err := s.command(ctx, append(attribute, "--delete")...)
		return errors.Join(unknown, err)
	}
	value := fmt.Sprintf("%d#%d", local.at.timeline, max(local.at.lsn, local.received))
	if s.abstains(ctx, local) {
		// The winner will lack this server's last records, so it must be compared before it replicates.
		if err := errors.Join(s.endRejoin(ctx), dropState(s.gateFile())); err != nil {
			return err
		}
		s.info("this former primary has lost its network, and leaves the election to the standbys")
		value = "0#0"
	}
	if _, err := s.command(ctx, append(attribute, "--update", value)...); err != nil {
		return err
	}
	if !until(ctx, s.opTimeout(time.Minute), 50*time.Millisecond, func() bool {
		out, _ := s.command(ctx, append(attribute, "--query")...)
		return strings.Contains(out, `value="`+value+`"`)
	}) {
		return fmt.Errorf("the position %s was not published", value)
	}
	return nil
}

// abstains tells a former primary without carrier to stay out of the election. It has records that
// it could not send, so it would win, and serve nobody. This loses no acknowledged commit if each
// has waited for a standby and all standbys take part. No other server can have begun this
// timeline, so no second one abstains.
func (s pgServer) abstains(ctx context.Context, local pgStandby) bool {
	carriers, err := readCarrierReturns(s.RunDir)
	if err != nil || !slices.Contains(slices.Collect(maps.Values(carriers)), notReturned) || !othersCanElect(s.Params) {
		return false
	}
	if begun, _ := s.readOwn(s.reservationFile()); begun != strconv.FormatUint(local.at.timeline, 10) {
		return false
	}
	standbys, err1 := s.setting(ctx, "synchronous_standby_names")
	commit, err2 := s.setting(ctx, "synchronous_commit")
	return err1 == nil && err2 == nil && standbys != "" && slices.Contains([]string{"on", "remote_write", "remote_apply"}, commit)
}

// othersCanElect reports from a notification whether another node is to be promoted, and every instance is running.
func othersCanElect(params map[string]string) bool {
	nodes := func(what string) []string { return strings.Fields(params["CRM_meta_notify_"+what+"_uname"]) }
	running := slices.DeleteFunc(nodes("active"), func(n string) bool { return slices.Contains(nodes("stop"), n) })
	running = slices.Compact(slices.Sorted(slices.Values(append(running, nodes("start")...))))
	self := params["CRM_meta_on_node"]
	return self != "" && !slices.Contains(nodes("promote"), self) && strconv.Itoa(len(running)) == params["CRM_meta_clone_max"]
}
