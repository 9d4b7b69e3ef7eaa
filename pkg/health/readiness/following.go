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
