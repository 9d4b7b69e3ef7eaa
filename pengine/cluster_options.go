package pengine

import (
	"time"

	"github.com/quorate/quorate/cib"
)

// ClusterOptions returns the cluster options of a document as [Schedule] reads
// them at a time: sets in their order of precedence, rules and references
// evaluated, and names and values resolved by [cib.ResolveOptions].
func ClusterOptions(root *cib.Element, now time.Time) map[string]string {
	s := &scheduler{root: root, now: now, seenMsg: map[string]bool{}}
	s.unpackOptions()
	return s.options
}

func (s *scheduler) unpackOptions() {
	s.options = map[string]string{}
	s.cfg.pacemaker3 = cib.IsPacemaker3(s.root)
	if cc := s.root.Path("configuration", "crm_config"); cc != nil {
		d := &ruleData{now: s.now, changes: &s.nextChange}
		s.unpackSets(cc, "cluster_property_set", "cib-bootstrap-options", d, putInto(s.options))
	}
	cib.ResolveOptions(s.root, s.options)
}
