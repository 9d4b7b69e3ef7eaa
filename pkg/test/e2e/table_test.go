package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// agentRow is a real agent with the service that it manages.
type agentRow struct {
	// id names the resource and the subtest, title the row of the table.
	id, title string
	// needs are files of Debian's packages.
	needs []string
	// install prepares the nodes before they boot systemd.
	install func(c *tableCluster, id string) tableService
}

var agentRows = []agentRow{
	{"unit", "systemd unit", nil, installUnit},
	{"session", "systemd unit with `PAMName=`", []string{"/etc/pam.d/su"}, installSessionUnit},
	{"initscript", "init script under systemd", []string{"/lib/lsb/init-functions"}, installInitScript},
	{"podman", "`podman`", []string{debianAgents + "podman", "/usr/bin/podman", "/usr/bin/crun"}, installPodman},
	{"nginx", "`nginx`", []string{debianAgents + "nginx", "/usr/sbin/nginx"}, installNginx},
	{"redis", "`redis`", []string{debianAgents + "redis", "/usr/bin/redis-server"}, installRedis},
	{"mysql", "`mysql`", []string{debianAgents + "mysql", "/usr/bin/mysqld_safe"}, installMySQL},
	{"postgres", "`postgres`", []string{postgresBin + "/initdb"}, installPostgres},
	{"fs-builtin", "`Filesystem`, built in", []string{"/sbin/mkfs.ext4"}, installFilesystem("quorate")},
	{"fs-debian", "`Filesystem`, Debian's", []string{debianAgents + "Filesystem", "/sbin/mkfs.ext4"}, installFilesystem("heartbeat")},
	{"ip-lvs", "`IPaddr2`, `lvs_support` and `iflabel`", []string{debianAgents + "IPaddr2"}, installLVSAddress},
	{"ip-clone", "`IPaddr2`, `unique_clone_address`", []string{debianAgents + "IPaddr2"}, installClonedAddress},
}

const debianAgents = "/usr/lib/ocf/resource.d/heartbeat/"

// holderFault is what happens to the node that runs the services.
type holderFault string

const (
	partitioned  holderFault = "partition"
	daemonKilled holderFault = "daemon killed"
	daemonHung   holderFault = "daemon hung"
)

// stopSpeed says whether a stop fits its deadline.
type stopSpeed string

const (
	quickStop stopSpeed = "quick"
	slowStop  stopSpeed = "slow"
)

type tableColumn struct {
	fault holderFault
	stop  stopSpeed
}

func (c tableColumn) String() string { return fmt.Sprintf("%s, %s", c.fault, c.stop) }

var tableColumns = []tableColumn{
	{partitioned, quickStop}, {partitioned, slowStop},
	{daemonKilled, quickStop}, {daemonKilled, slowStop},
	{daemonHung, quickStop}, {daemonHung, slowStop},
}

// tableTrial is one fault in one cluster.
type tableTrial struct {
	tableColumn
	rows []string
}

func (t tableTrial) name() string {
	who := t.rows[0]
	if len(t.rows) > 1 {
		who = "together"
	}
	return fmt.Sprintf("%s/%s/%s", t.stop, t.fault, who)
}

var shortTrials = []tableTrial{
	{tableColumn{daemonKilled, quickStop}, []string{"unit", "session", "nginx", "redis", "fs-builtin", "ip-lvs"}},
	{tableColumn{partitioned, slowStop}, []string{"initscript", "session"}},
	{tableColumn{partitioned, slowStop}, []string{"podman"}},
}

// allTrials covers every cell. Quick stops share a cluster, since none may cause a
// reset; a slow one is alone, so that a reset is its own.
func allTrials() (trials []tableTrial) {
	var ids []string
	for _, row := range agentRows {
		ids = append(ids, row.id)
	}
	for _, column := range tableColumns {
		together := 1
		if column.stop == quickStop {
			together = len(ids)
		}
		for rows := range slices.Chunk(ids, together) {
			trials = append(trials, tableTrial{column, rows})
		}
	}
	return trials
}

// TestAgentTable takes real services away from a node that has no fence device, and
// judges by their data that there were never two writers. It logs the table of
// docs/dev/measurements.md; QUORATE_LONG=1 fills all cells.
func TestAgentTable(t *testing.T) {
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: systemd, containers and loop devices need root")
	}
	t.Parallel()
	trials := shortTrials
	if os.Getenv("QUORATE_LONG") != "" {
		trials = allTrials()
	}
	table := agentTable{cells: map[tableKey]tableCell{}}
	var wg sync.WaitGroup
	slots := make(chan struct{}, 2)
	for _, trial := range trials {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			t.Run(trial.name(), func(t *testing.T) {
				newTableCluster(t, trial.stop, installedRows(t, trial.rows)).try(trial.fault, &table)
			})
		})
	}
	wg.Wait()
	t.Log("\n" + table.markdown())
}

// installedRows returns those of the rows whose packages are installed.
func installedRows(t *testing.T, ids []string) (rows []agentRow) {
	t.Helper()
	for _, row := range agentRows {
		if !slices.Contains(ids, row.id) {
			continue
		}
		needs := append([]string{"/lib/systemd/systemd", "/usr/bin/dbus-daemon"}, row.needs...)
		if i := slices.IndexFunc(needs, func(file string) bool { _, err := os.Stat(file); return err != nil }); i >= 0 {
			t.Logf("SKIPPED: the row %s needs %s", row.id, needs[i])
			continue
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		t.SkipNow()
	}
	return rows
}

type tableKey struct {
	row    string
	column tableColumn
}

// tableCell is what the data showed.
type tableCell struct {
	twoWriters time.Duration
	reset      bool
}

func (c tableCell) String() string {
	text := fmt.Sprint(c.twoWriters.Milliseconds(), " ms")
	if c.reset {
		text += ", reset"
	}
	return text
}

type agentTable struct {
	mu    sync.Mutex
	cells map[tableKey]tableCell
}

func (a *agentTable) set(key tableKey, cell tableCell) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cells[key] = cell
}

// markdown shows a dash where a cell was not run or saw no takeover.
func (a *agentTable) markdown() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	var b strings.Builder
	b.WriteString("| time with two writers |")
	for _, column := range tableColumns {
		fmt.Fprintf(&b, " %s |", column)
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(tableColumns)) + "\n")
	for _, row := range agentRows {
		fmt.Fprintf(&b, "| %s |", row.title)
		for _, column := range tableColumns {
			text := "-"
			if cell, ok := a.cells[tableKey{row.id, column}]; ok {
				text = cell.String()
			}
			fmt.Fprintf(&b, " %s |", text)
		}
		b.WriteString("\n")
	}
	return b.String()
}
