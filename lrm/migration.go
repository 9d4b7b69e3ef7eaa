package lrm

import "errors"

// errTargetGone ends a migration that can no longer succeed.
var errTargetGone = errors.New("its target has been lost")

// KillMigration kills the migrate_to of a resource if one is being executed. It is reported as failed.
func (l *LRM) KillMigration(resource string) {
	l.post(func() {
		if f := l.flight[l.core.Migrating(resource)]; f != nil {
			f.cancel(errTargetGone)
		}
	})
}
