package ccm

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// ConflictDir is the directory beside cluster.db of states that lost against
// the one of the other half of a pair: the user decides what becomes of them.
const ConflictDir = "conflicts"

// keepConflict writes such a state to a file of its own, before it is replaced.
func (s *store) keepConflict(c *agree.Conflict) error {
	dir := filepath.Join(filepath.Dir(s.path), ConflictDir)
	name := filepath.Join(dir, fmt.Sprintf("cib-view%d-change%d.xml", c.Stamped.Number, c.Seq))
	err := os.MkdirAll(dir, 0o750)
	if err == nil {
		err = atomicfile.Durable(name, c.App, 0o600)
	}
	if err != nil {
		return fmt.Errorf("the state that is about to be replaced cannot be kept: %w", err)
	}
	return nil
}
