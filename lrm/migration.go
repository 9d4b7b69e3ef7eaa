package lrm

import "errors"

// errTargetGone ends a migration that can no longer succeed.
var errTargetGone = errors.New("its target has been lost")

// Migrating returns the call ID of the migrate_to that is being executed on a resource, or 0.
func (c *Core) Migrating(resource string) int {
	if t := c.current(resource); t != nil && t.op.Name == "migrate_to" {
		return t.callID
	}
	return 0
}

// KillMigration kills the migrate_to of a resource if one is being executed. It is reported as failed.
func (l *LRM) KillMigration(resource string) {
	l.post(func() {
		if f := l.flight[l.core.Migrating(resource)]; f != nil {
			f.cancel(errTargetGone)
		}
	})
}
