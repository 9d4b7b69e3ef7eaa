package pcmkimport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/shell"
)

const scriptHead = `#!/bin/sh
# Restores transient attributes and tickets. Run it once, on one node, in maintenance
# mode: "sh FILE quorate" under Quorate, "sh FILE" under Pacemaker.
set -e
`

func hasStatus(root *cib.Element) bool { return root.First("status").First("node_state") != nil }

// statusCommands returns the shell commands that restore what a cluster keeps in memory
// only. An attribute that an agent has set in the meantime is newer, and stays.
func statusCommands(root *cib.Element) string {
	var b strings.Builder
	status := root.First("status")
	for _, n := range status.All("node_state") {
		transient := n.First("transient_attributes")
		for _, set := range slices.Concat(transient.All("instance_attributes"), transient.All("utilization")) {
			for _, nv := range set.All("nvpair") {
				name, capacity := strings.CutPrefix(nv.Get("name"), cib.UtilizationPrefix)
				attribute := `"$@" crm_attribute -l reboot -N ` + shell.Quote(strings.ToLower(n.Get("uname"))) + " -n " + shell.Quote(name)
				if capacity || set.Name == "utilization" {
					attribute += " -z"
				} else if bookkeeping(name) {
					continue
				}
				fmt.Fprintf(&b, "%s -G >/dev/null 2>&1 ||\n\t%[1]s -v %s\n", attribute, shell.Quote(nv.Get("value")))
			}
		}
	}
	for _, t := range status.First("tickets").All("ticket_state") {
		if t.Get("granted") == "true" {
			fmt.Fprintln(&b, `"$@" crm_ticket --force --grant -t`, shell.Quote(t.ID()))
		}
	}
	return b.String()
}

// checkStatus warns unless the status is known to hold nothing that would be lost.
func (c *conversion) checkStatus() {
	if !hasStatus(c.root) || statusCommands(c.root) != "" {
		c.inCIB(diag.Warning, 0, "save them with --status-script before you stop Pacemaker",
			"transient attributes and tickets are not part of the files; without its promotion score, a promoted instance is demoted")
	}
}

// bookkeeping reports whether a transient attribute is the cluster manager's own.
func bookkeeping(name string) bool {
	return slices.Contains([]string{"#feature-set", "#node-unfenced", "shutdown", "terminate", "probe_complete"}, name) ||
		slices.ContainsFunc([]string{"#digests-", "fail-count-", "last-failure-"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
