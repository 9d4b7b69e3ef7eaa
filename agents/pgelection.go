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

	"github.com/quorate/quorate/cib"
)

// notify corrects the script's election. The script uses other notifications than those of a
// promotion only to start crashed servers, a primary as a primary, so it does not get them.
func (s pgServer) notify(ctx context.Context) error {
	if s.Params["CRM_meta_notify_operation"] != "promote" {
		return nil
	}
	if running, _ := s.processes(); !running { // its position from an earlier election must not count in this one
		_, err := s.command(ctx, s.pafAttribute(positionAttribute, "--delete")...)
		return err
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
	if unknown != nil { // the promotion then waits, and fails
		_, err := s.command(ctx, s.pafAttribute(positionAttribute, "--delete")...)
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
	return s.publish(ctx, positionAttribute, value)
}

// The private node attributes of PAF's election: a server's position, and the nodes to compare.
const positionAttribute, electorsAttribute = "lsn_location", "nodes"

// pafAttribute returns a command for one of them.
func (s pgServer) pafAttribute(name string, args ...string) []string {
	return append([]string{"attrd_updater", "--private", "--lifetime", "reboot", "--name", name + "-" + s.Instance}, args...)
}

func (s pgServer) publish(ctx context.Context, name, value string) error {
	if _, err := s.command(ctx, s.pafAttribute(name, "--update", value)...); err != nil {
		return err
	}
	if !until(ctx, s.opTimeout(time.Minute), 50*time.Millisecond, func() bool {
		out, _ := s.command(ctx, s.pafAttribute(name, "--query")...)
		return strings.Contains(out, `value="`+value+`"`)
	}) {
		return fmt.Errorf("%s=%s was not published", name, value)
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
	waits, err := s.synchronous(ctx)
	return err == nil && waits && s.hasBegun(local.at.timeline)
}

// hasBegun reports whether this server was the primary of a timeline.
func (s pgServer) hasBegun(timeline uint64) bool {
	begun, _ := s.readOwn(s.reservationFile())
	return begun == strconv.FormatUint(timeline, 10)
}

// synchronous reports whether the configuration files make commits wait for a standby.
func (s pgServer) synchronous(ctx context.Context) (bool, error) {
	standbys, err1 := s.setting(ctx, "synchronous_standby_names")
	commit, err2 := s.setting(ctx, "synchronous_commit")
	return standbys != "" && slices.Contains([]string{"on", "remote_write", "remote_apply"}, commit), errors.Join(err1, err2)
}

// othersCanElect reports from a notification whether another node is to be promoted, and every instance is running.
func othersCanElect(params map[string]string) bool {
	self := params["CRM_meta_on_node"]
	return self != "" && !slices.Contains(notified(params, "promote"), self) && strconv.Itoa(len(electors(params))) == params["CRM_meta_clone_max"]
}

func notified(params map[string]string, what string) []string {
	return strings.Fields(params["CRM_meta_notify_"+what+"_uname"])
}

// electors returns the nodes whose servers are compared before a promotion.
func electors(params map[string]string) []string {
	running := slices.DeleteFunc(notified(params, "active"), func(n string) bool { return slices.Contains(notified(params, "stop"), n) })
	return slices.Compact(slices.Sorted(slices.Values(append(running, notified(params, "start")...))))
}

// settleElectors leaves out the nodes in maintenance. They get no notification, so the script would wait
// for their positions in vain, or take those of an earlier election.
func (s pgServer) settleElectors(ctx context.Context, local pgStandby) error {
	all := electors(s.Params)
	var unknown error
	present := slices.DeleteFunc(slices.Clone(all), func(node string) bool {
		return node != s.Params["CRM_meta_on_node"] && slices.ContainsFunc([]string{"forever", "reboot"}, func(lifetime string) bool {
			value, err := s.command(ctx, "crm_attribute", "--node", node, "--lifetime", lifetime, "--name", "maintenance", "--query", "--quiet", "--default", "false")
			unknown = errors.Join(unknown, err)
			on, _ := cib.ParseBool(strings.TrimSpace(value)) // anything else is false
			return on
		})
	})
	if unknown != nil {
		return fmt.Errorf("finding the nodes in maintenance: %w", unknown)
	}
	if len(present) == 1 {
		if err := s.refuseAlone(ctx, local); err != nil {
			return err
		}
	}
	if len(present) == len(all) {
		return nil
	}
	return s.publish(ctx, electorsAttribute, strings.Join(present, " "))
}

// refuseAlone keeps a standby from winning an election in which no other server takes part. Another
// standby may have acknowledged the last commits, and new ones would wait for one anyway.
func (s pgServer) refuseAlone(ctx context.Context, local pgStandby) error {
	if servers, _ := strconv.Atoi(s.Params["CRM_meta_clone_max"]); servers < 3 {
		return nil
	}
	if waits, err := s.synchronous(ctx); err == nil && !waits { // files that cannot be read may ask for it
		return nil
	}
	taken, err := s.reservations(ctx, local.system)
	if err != nil || len(taken) == 0 || s.hasBegun(local.at.timeline) && slices.Max(taken) <= local.at.timeline {
		return err // without one, it is the first primary or the last
	}
	return errors.New("this standby may lack acknowledged commits, and no other server is there to compare: bring one back or end its maintenance, or empty synchronous_standby_names")
}
