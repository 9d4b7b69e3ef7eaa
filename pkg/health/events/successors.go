package events

import "slices"

// successors returns the nodes that have taken over what a failure has left without its owner.
// That may have been in an earlier incident: a database is promoted after the cluster has come to rest.
func (t *Tracker) successors(was, is *summary, planned bool) (nodes []string) {
	if was == nil || is == nil {
		return nil
	}
	orphans := map[string]string{}
	for old, now := range pairs(was, is) {
		before, after := old.Nodes, now.Nodes
		if len(old.Promoted)+len(now.Promoted) > 0 {
			before, after = old.Promoted, now.Promoted
		}
		former := t.orphans[now.ID]
		if !planned && len(before) == 1 {
			former = before[0]
		}
		switch gained := without(after, before); {
		case former == "", slices.Contains(after, former):
		case len(gained) == 0:
			orphans[now.ID] = former
		default:
			nodes = append(nodes, gained...)
		}
	}
	t.orphans = orphans
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
