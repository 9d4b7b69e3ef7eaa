package pengine

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// The entry of a migration stays in a node's history for good, and Pacemaker tells from the other node's history and
// clock whether it has ended. A restart, refresh or reboot erases that history, so Quorate's entries do without it.

const (
	// SourcePrefix and a resource name the transient attribute in which the target of a migration names
	// the source. It lasts as long as that of [IncomingPrefix].
	SourcePrefix = "#from-"
	// AnnouncedAttribute of a migrate_to tells that its target had set those attributes.
	AnnouncedAttribute = "quorate-announced"
)

// migrationIsOver reports whether a migrate_to no longer says anything about its target: the guest
// has since come back to the source, or was stopped there and is no longer expected on the target.
func (s *scheduler) migrationIsOver(r *resource, source, target *node, to *opEntry) bool {
	if to.xml.Get("crm-debug-origin") != "quorate" {
		return false
	}
	since := func(tasks ...string) bool {
		return slices.ContainsFunc(s.historyOf(source, r.id).All("lrm_rsc_op"), func(op *cib.Element) bool {
			return slices.Contains(tasks, op.Get("operation")) && newerOp(readOp(op), to, true) > 0
		})
	}
	return since(tStart, tMigrateFrom) ||
		to.xml.Get(AnnouncedAttribute) != "" && since(tStop) && target != nil && target.attrs[SourcePrefix+r.id] != source.uname
}
