package edit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/alert/notify"
)

// setNotify stores the general notify program, and refuses notify settings that no node could follow.
func (c *Change) setNotify(id string, d Definition) error {
	if d.Notify != nil {
		c.setMeta(id, Pair{notify.Program, *d.Notify})
	} else if !slices.ContainsFunc(d.Meta, func(p Pair) bool { return strings.HasPrefix(p.Name, notify.Prefix) }) {
		return nil
	}
	e, _ := Find(c.Want, id) // the caller has found it
	if _, err := notify.SettingsOf(e); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}
