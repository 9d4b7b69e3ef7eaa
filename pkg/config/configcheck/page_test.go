package configcheck

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat/standin"
	table "github.com/quorate/quorate/pkg/config/options"
	"github.com/quorate/quorate/pkg/test/generated"
)

// The headings of docs/options.md that are followed by a table.
const (
	clusterSection   = "Cluster options"
	resourceSection  = "Resources"
	cloneSection     = "Groups and clones"
	operationSection = "Operations"
	deviceSection    = "Fence devices"
	unusedSection    = "Accepted without effect"
)

// optionRow describes an option. If its default begins with a backquote, TestDocumentedDefaults
// in pengine and pkg/node/controller compare that value with the one that they use.
type optionRow struct{ section, values, def, meaning string }

func unusedRow(why string) optionRow { return optionRow{section: unusedSection, meaning: why} }

var (
	descriptionRow = unusedRow("A comment.")
	guestRow       = unusedRow("For guest nodes and bundles.")
)

// Rows for the options that the cluster does not publish in its metadata.
var (
	clusterRows = map[string]optionRow{
		"prefer-builtin-agents": {clusterSection, "boolean", "`false`", "Whether `ocf:heartbeat:IPaddr2` means the [built-in agent](agents.md) even if the script is installed. New clusters set it."},
		"auto-recovery":         {clusterSection, "boolean", "`false`", "Whether a resource without a `migration-threshold` [leaves a node where it keeps crashing, and is never given up](mistakes.md#recovery). New clusters set it."},
		"sticky-resources":      {clusterSection, "boolean", "`false`", "Whether a resource without a `resource-stickiness` [stays where it runs](addresses.md#failback) unless another node has a higher score. New clusters set it."},
		"haresources-digest":    {clusterSection, "string", "", "Identifies the [haresources](v1.md) from which the configuration was made; the cluster writes it."},
		"last-lrm-refresh":      unusedRow("Pacemaker's tools write it."),
		"expected-quorum-votes": unusedRow("Votes come from [the list of voters](dev/protocol.md#voters)."),
	}
	deviceRows = map[string]optionRow{
		"provides":        unusedRow("Set it as a meta attribute."),
		"priority":        unusedRow("Use a `fencing-topology` to order devices."),
		"stonith-timeout": unusedRow("Use the cluster option, or `pcmk_reboot_timeout`."),
	}
	resourceRows = map[string]optionRow{
		"clone-max":         {cloneSection, "integer", "the number of nodes", "How many instances of a clone run."},
		"clone-min":         {cloneSection, "integer", "`0`", "How many instances must be able to run before resources that are ordered after the clone start."},
		"clone-node-max":    {cloneSection, "integer", "`1`", "How many instances run on one node. More than 1 needs `globally-unique`."},
		"globally-unique":   {cloneSection, "boolean", "`false`", "Whether the instances differ from each other; if not, the clone is *anonymous*. In schema 4.0 a `clone-node-max` above 1 makes it true."},
		"interleave":        {cloneSection, "boolean", "`false`", "Whether an ordering between two clones applies node by node, instead of waiting for all instances."},
		"notify":            {cloneSection, "boolean", "`false`", "Whether every instance's agent gets `notify` before and after a start, stop, promotion or demotion in the clone."},
		"ordered":           {cloneSection, "boolean", "`false`; true in a group", "Whether instances or members start one after the other. Deprecated for groups."},
		"collocated":        {cloneSection, "boolean", "true", "Whether the members of a group run on one node. Deprecated."},
		"promotable":        {cloneSection, "boolean", "`false`", "Whether instances can be promoted. It needs an OCF agent."},
		"promoted-max":      {cloneSection, "integer", "`1`", "How many instances are promoted."},
		"promoted-node-max": {cloneSection, "integer", "`1`", "How many instances are promoted on one node."},
		"master-max":        {cloneSection, "integer", "`1`", "The old name of `promoted-max`."},
		"master-node-max":   {cloneSection, "integer", "`1`", "The old name of `promoted-node-max`."},

		"description": descriptionRow, "container": guestRow, "container-attribute-target": guestRow, "remote-node": guestRow,
		"remote-addr": guestRow, "remote-port": guestRow, "remote-connect-timeout": guestRow, "remote-allow-migrate": guestRow,
	}
	operationRows = map[string]optionRow{
		"timeout":            {operationSection, "time", "`20s`", "When the agent is killed and the operation fails. A probe without its own takes that of the most frequent monitor."},
		"interval":           {operationSection, "time", "`0`", "How often a monitor repeats; 0 for operations that do not. Each monitor of a resource needs a different one."},
		"interval-origin":    {operationSection, "date", "", "A monitor runs at whole intervals from this time, unless it has a `start-delay`."},
		"start-delay":        {operationSection, "time", "`0`", "How long to wait before the first run."},
		"on-fail":            {operationSection, "restart, stop, block, ignore, demote, standby, fence", "`restart`; for a stop, fence, or block with fencing off", "What follows a failure. `demote` is for a promotion or a promoted monitor; a stop cannot have `stop` or `standby`. See also [failed stops](mistakes.md#failed-stops)."},
		"enabled":            {operationSection, "boolean", "`true`", "If false, the monitor does not run."},
		"role":               {operationSection, "Started, Stopped, Promoted, Unpromoted", "Started or Unpromoted", "The role in which the monitor runs. A promoted instance needs a monitor of its own."},
		"role_after_failure": {operationSection, "a role", "`Started`; Unpromoted for a promotion", "Deprecated. The role to recover to after a failure."},
		"OCF_CHECK_LEVEL":    {operationSection, "integer", "", "Selects a more thorough check, if the agent has one. Set it in the operation's `instance_attributes`."},

		"description":    descriptionRow,
		"record-pending": unusedRow("The cluster decides by itself which operations it shows as under way."),
		"requires":       unusedRow("Set it on the resource."),
		"depth":          unusedRow("Use `OCF_CHECK_LEVEL`."),
	}
)

// realDefault returns the default of an option for which the metadata, which clients
// expect to hold a plain value, does not tell the whole truth.
func realDefault(name string) string {
	return map[string]string{
		"dc-version": "none", "cluster-infrastructure": "none",
		"resource-stickiness": "`0`; 1 in a clone",
		"requires":            "by the set-up",
		"release-timeout":     "the option `stonith-watchdog-timeout`, else `release_timeout` of ha.cf, else the [stop bound](exclusion.md#leases-and-deadlines)",
		"keep-processes":      "false, except for [some agents](writing-agents.md#processes) and shared clones of units",
		"concurrent-fencing":  "`false`; true in schema 4.0",
		"pcmk_host_argument":  "plug, or port if the agent has no plug",
		"pcmk_host_check":     "static-list with a list or map; else dynamic-list or status, as the agent allows",
	}[name]
}

func publishedRows(section string, programs ...string) map[string]optionRow {
	optionName := regexp.MustCompile(`\b(release-timeout|stonith-timeout|migration-threshold|cluster-recheck-interval|shutdown-lock|crm_simulate|pcmk_\w+(=[\w-]+)?|node1:\S+\d)\b|#health`)
	rows := map[string]optionRow{}
	for _, program := range programs {
		for _, p := range standin.MetaData(program).First("parameters").All("parameter") {
			content := p.First("content")
			var values []string
			for _, o := range content.All("option") {
				values = append(values, o.Get("value"))
			}
			def := content.Get("default")
			if def != "" {
				def = "`" + def + "`"
			}
			rows[p.Get("name")] = optionRow{section, cmp.Or(strings.Join(values, ", "), content.Get("type")),
				cmp.Or(realDefault(p.Get("name")), def), optionName.ReplaceAllString(p.First("shortdesc").Children[0].Text, "`$0`")}
		}
	}
	return rows
}

func primitiveRows() map[string]optionRow {
	rows := map[string]optionRow{}
	for _, o := range table.Primitive() {
		def := o.Default
		if def != "" {
			def = "`" + def + "`"
		}
		rows[o.Name] = optionRow{resourceSection, cmp.Or(strings.Join(o.Allowed, ", "), o.Type), cmp.Or(realDefault(o.Name), def), o.Markdown}
	}
	return rows
}

// perAction returns the row that the parameters pcmk_ACTION_SETTING of all actions share.
func perAction(name string) optionRow {
	m := regexp.MustCompile(`^pcmk_(?:reboot|off|on|list|monitor|status)_(\w+)$`).FindStringSubmatch(name)
	if m == nil {
		return optionRow{}
	}
	return map[string]optionRow{
		"action":  {deviceSection, "string", "the action's name", "What the agent is asked to do for that action."},
		"retries": {deviceSection, "integer", "`2`", "How many attempts are made within the timeout."},
		"timeout": {deviceSection, "time", "the option `stonith-timeout`", "The time allowed for that action."},
	}[m[1]]
}

// TestOptionsPage gives docs/options.md a row for every name that the check accepts.
// Names with the same description share one.
func TestOptionsPage(t *testing.T) {
	tables := map[string]generated.Table{}
	add := func(section string, row ...string) {
		rows := tables[section]
		if rows == nil {
			rows = generated.Table{{"Name", "Of", "Values", "Default", "Meaning"}}
		}
		if i := slices.IndexFunc(rows, func(r []string) bool { return slices.Equal(r[1:], row[1:]) }); i >= 0 {
			rows[i][0] += ", " + row[0]
		} else {
			tables[section] = append(rows, row)
		}
	}
	for _, kind := range []struct {
		name           string
		known          options
		published, own map[string]optionRow
	}{
		{"cluster option", clusterOptions(), publishedRows(clusterSection, "based", "controld", "schedulerd"), clusterRows},
		{"meta attribute", resourceOptions(), primitiveRows(), resourceRows},
		{"operation", operationOptions, nil, operationRows},
		{"fence device", deviceOptions(), publishedRows(deviceSection, "fenced"), deviceRows},
	} {
		for name := range kind.own {
			if !slices.Contains(kind.known, name) {
				t.Errorf("%s (%s) is described in this file, but the check does not know it", name, kind.name)
			}
		}
		names := slices.Compact(slices.Sorted(slices.Values(kind.known)))
		for _, name := range names {
			title := "`" + name + "`"
			for _, other := range names {
				if other != name && cib.OptionName(other) == name {
					title += " (`" + other + "`)"
				}
			}
			switch r := cmp.Or(kind.own[name], perAction(name), kind.published[name]); {
			case cib.OptionName(name) != name: // it shares the row of its older name
			case r.section == "":
				t.Errorf("%s (%s) needs a description in this file", name, kind.name)
			case r.section == unusedSection:
				add(r.section, title, kind.name, "", "", r.meaning)
			default:
				add(r.section, title, "", r.values, r.def, r.meaning)
			}
		}
	}
	generated.Tables(t, "../../../docs/options.md", tables)
}
