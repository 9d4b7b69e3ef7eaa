package readiness

import (
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
)

// judgeFollowing looks for what would keep PostgreSQL standbys from following the next primary.
// The agent pgsql writes these settings and creates the slots itself. Of two instances, each may well name the other.
// These are warnings, because a script of the administrator's may do the rest at a promotion.
func (c *check) judgeFollowing(s postgresState) {
	if c.op.Type != "pgsqlms" || c.copies < 3 || s.Ships {
		return
	}
	if s.Delayed && c.awaited(s) {
		c.problem(finding.CommitsAtRisk, "reset it and reload, or add a standby",
			"it has a recovery_min_apply_delay, so it would follow a new primary only after that time, and commits would wait for it")
	}
	if c.isFixedHost(s.Target) {
		c.problem(finding.WouldNotFollow, "name a floating address that follows the primary in it, and reload",
			"it would not follow a new primary: primary_conninfo names %s, which stays with one node", s.Target)
	}
	if lack := c.lackingSlots(s); lack != "" {
		c.problem(finding.WouldNotFollow, "create the slot of each standby on every other node with pg_create_physical_replication_slot, or remove primary_slot_name",
			"after its promotion, standbys that set primary_slot_name as it does could not replicate: %s", lack)
	}
}

// missesAddress reports whether a standby replicates from a floating address on which it would not listen itself.
func (c *check) missesAddress(s postgresState) bool {
	for name := range strings.SplitSeq(s.Listen, ",") {
		name = strings.Trim(name, ` "`)
		if ip, err := netip.ParseAddr(name); name == s.Target || ip.IsUnspecified() || err != nil && name != "localhost" && !c.isNodeName(name) {
			return false
		}
	}
	return slices.ContainsFunc(c.resources, func(r *resource) bool { return r.address.String() == s.Target && slices.Contains(r.with, c.resource) })
}

// isFixedHost reports whether a host is known to be another node itself. Any other may be a proxy, or a name that moves.
func (c *check) isFixedHost(host string) bool {
	host = strings.ToLower(host)
	ip, err := netip.ParseAddr(host)
	if err != nil {
		for _, words := range statements(strings.ToLower(readText("/etc/hosts"))) {
			if !ip.IsValid() && slices.Contains(words[1:], host) {
				ip, _ = netip.ParseAddr(words[0])
			}
		}
	}
	if !ip.IsValid() {
		return slices.ContainsFunc(c.role.primaries, func(node string) bool {
			node = strings.ToLower(node)
			return strings.HasPrefix(host+".", node+".") || strings.HasPrefix(node, host+".")
		})
	}
	c.identityOnce.Do(c.readIdentity)
	return c.identity[ip.String()] && !slices.ContainsFunc(c.host.links, func(l *link) bool {
		return slices.ContainsFunc(l.addresses, func(own netip.Prefix) bool { return own.Addr() == ip })
	})
}

// lackingSlots says which slots for the other standbys this one lacks, or "". Slots are not replicated.
// It knows only its own primary_slot_name, and takes that as the pattern of theirs.
func (c *check) lackingSlots(s postgresState) string {
	if s.OwnSlot == "" {
		return ""
	}
	inSlot := func(node string) string {
		return strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(node))
	}
	var missing []string
	if prefix, named := strings.CutSuffix(s.OwnSlot, inSlot(c.Node)); named && c.copies == len(c.nodes) {
		for node := range c.nodes {
			if slot := prefix + inSlot(node); node != c.Node && !slices.Contains(c.role.primaries, node) && !slices.Contains(s.Slots, slot) {
				missing = append(missing, slot)
			}
		}
	}
	slices.Sort(missing)
	switch {
	case len(s.Slots) >= c.copies: // enough for all, whatever their names
	case missing != nil:
		return "it has no replication slot " + strings.Join(missing, ", ")
	case len(s.Slots) < c.copies-2:
		return "it has fewer replication slots than there are other standbys"
	}
	return ""
}

// needStandbySignal looks for the file that PostgreSQL 12 and later removes at a promotion. It ends if it cannot.
func (c *check) needStandbySignal(s postgresState) {
	if !s.Signals || isTrue(c.param("restart_on_promote", "")) || !exists(filepath.Join(s.Data, "PG_VERSION")) || exists(filepath.Join(s.Data, "recovery.signal")) {
		return
	}
	file := filepath.Join(s.Data, "standby.signal")
	if _, err := os.Lstat(file); errors.Is(err, fs.ErrNotExist) {
		c.fault(finding.WouldRefuseWrites, c.say("there, as the server's user: touch %s", file), "%s has been deleted, so the server would exit at its promotion", file)
	}
}
