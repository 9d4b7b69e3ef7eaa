package daemon

import "github.com/quorate/quorate/pkg/fencing"

// toBeFenced returns the nodes whose fencing is pending. They may still vote, but a planned stop cannot count on that.
func toBeFenced(events []fencing.Event) (nodes []string) {
	for _, e := range events {
		if e.Status == fencing.Pending && e.Action != "on" {
			nodes = append(nodes, e.Target)
		}
	}
	return nodes
}
