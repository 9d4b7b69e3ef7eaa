package oraclefuzz

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crmsimulate"
)

// foundRules are rules that random documents have shown. testdata holds for
// each of them the smallest document that shows it, and what Debian's
// crm_simulate makes of that at the time Now: the graph and the text of -S.
// With RECORD=1 in the environment the latter two are written anew.
var foundRules = []struct{ name, rule string }{
	{"digest-expired", "a failure that has expired forces its recurring operation to run again, so that a role which does not fit cancels it"},
	{"digest-same-key", "whether a restart is forced follows from the first operation of a key: a void failure after a success forces none"},
	{"digest-empty-list", "an empty list of parameters that force a restart is a list: none of them does"},
	{"cancel-in-flight", "the cancel of an operation whose result is not known is no monitor to the rules for operations"},
	{"cloned-group-role", "a colocation of a cloned group changes the score of the group's promotion, not the priority of its members"},
	{"numbered-agent-changed", "an instance is named by its id too in the history whose agent has changed"},
	{"stop-unexpected-role", "stop_unexpected spares a resource only where it gets its role back"},
	{"migrate-clone", "an instance of a clone migrates"},
	{"exclusive-rule-false", "resource-discovery exclusive keeps a resource away even if the rule is true of no node"},
	{"ping-node-fenced", "a ping node is offline, shown, and fenced for what its history says runs there"},
	{"migrated-undeclared", "the history of a node that is not configured tells how a migration ended"},
	{"active-unclean", "what does not require fencing is not active twice, and so not blocked, where a node is unclean"},
	{"migrated-then-pending", "an operation under way on its target does not make a migration out of date"},
	{"candidates-by-table", "a node that only the history of a connection knows is in no table of candidates, whose order decides where capacities are no order"},
	{"bundle-node-score", "the node that a container is has the score -INFINITY of its own, which a rule with boolean-op or counts"},
	{"remote-unmanaged-unclean", "a remote node whose connection is not managed is not fenced but is unclean when a stop there cannot be done"},
	{"remote-migration-dropped", "stopping the connection to a remote node takes the node down, unless a migration was planned, even one that came to nothing"},
	{"cancel-on-remote", "the cancel of a recurring operation on a remote node waits, as the operation would, for the start of the connection"},
	{"guest-locked", "a shutdown lock holds the connection to a guest node, but not that to a remote node"},
	{"guest-of-lost-host", "a guest node is fenced only if its host is there or can be fenced"},
	{"bundle-scores-again", "whoever asks for a bundle that is assigned resets the scores of what is inside"},
	{"ticket-all-nodes", "a ticket that is missing for promotion names every node there is"},
	{"bundle-blocks", "a bundle blocks what is colocated with it only if nothing of it can start"},
	{"guest-migrate-from", "what migrates to a guest node waits for its own migrate_to alone"},
	{"remote-migrate-from", "so does what migrates to a remote node whose connection stays"},
	{"remote-migrate-restarted", "what migrates to a remote node does so before its connection stops"},
	{"connection-attributes", "what only a connection declares has no #is_dc and no other attribute of a configured node"},
	{"state-attributes", "a remote node with a state has the attributes of a configured node"},
	{"lock-remote-history", "without fencing the history of a remote node without connection says nothing, even with shutdown locks"},
	{"lock-remote-probed", "with shutdown locks the history of a remote node counts although its connection is down and nothing can be fenced"},
	{"remote-unmanaged-failed", "a failed connection that is not managed is to stop everywhere, whatever its on-fail says"},
	{"guest-host-lost-alone", "a guest node is there while the node that holds its connection is, whatever became of that of its container"},
	{"nameless-together", "nodes that only their connections declare have no name, so a colocation takes them for one place"},
	{"nameless-capacity", "the capacity that companions need counts for nodes without name as for one place"},
	{"remote-start-failed", "a remote node that was never seen is fenced when its connection failed, not when it merely has to start"},
	{"history-without-keys", "in a history without operation_key another operation's success does not make up for a failure"},
	{"state-claims-remote", "whether a node is a remote one says the configuration, not its state"},
	{"bundle-probe-not-installed", "a probe that found no agent counts as a failure of what a bundle consists of"},
	{"promotable-needs-ocf", "a promotable clone of another class than ocf is ignored"},
	{"device-agent-changed", "a fence device whose agent has changed unfences nodes where it is stopped too"},
	{"definition-by-key", "what defines a recorded operation, as its on-fail, is found by the key of the record"},
	{"reason-end-of-group", "an instance that starts after a group names the end of the group as its reason"},
	{"notifications-count", "notifications say nothing about the state, but count for the order of the operations around them"},
	{"remote-not-notified", "what cannot start on a remote node is not notified there"},
	{"demote-unexpected", "stop_unexpected demotes the unexpected copies alone"},
	{"guest-stays-probed", "a guest node is probed as long as its container stays on one of the nodes where it runs"},
	{"orphan-under-way", "an instance too many that is not active is shown while something but a probe is under way with it"},
	{"guest-migrate-then-stop", "what migrates to a guest node does so before its connection stops"},
	{"interleaved-after-notified", "an interleaved clone restarts its instances when those of a clone before it that is notified have to start"},
	{"probe-before-shutdown", "a node that shuts down waits for the probe of what has to stop there although nothing runs"},
	{"connection-became-another", "the history of a connection makes no node if its name is that of another resource now"},
	{"guest-priority", "what runs on a guest node counts for the priority-fencing-delay of its host"},
	{"remote-fenced-again", "the failure of a connection is cleared after the fencing of its node, even one that was fenced before"},
	{"two-templates", "a colocation of one template with another is ignored"},
	{"param-by-node", "value-source=param reads the parameter as it is on each node"},
	{"bundle-capacity", "a bundle among colocated resources needs the capacity of one container"},
}

func TestFoundRules(t *testing.T) {
	local := time.Local
	time.Local = time.UTC // as the oracle is run
	defer func() { time.Local = local }()
	ours := &Command{Dir: t.TempDir(), Call: func(args []string, stdout, stderr io.Writer) int {
		return crmsimulate.Run(&cli.Env{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr}, args)
	}}
	for _, c := range foundRules {
		t.Run(c.name, func(t *testing.T) {
			doc, graph, text := filepath.Join("testdata", c.name+".xml"), filepath.Join("testdata", c.name+".graph"), filepath.Join("testdata", c.name+".txt")
			data, err := os.ReadFile(doc)
			if err != nil {
				t.Fatal(err)
			}
			root, err := cib.Parse(data, doc)
			if err != nil {
				t.Fatal(err)
			}
			if os.Getenv("RECORD") != "" {
				record(t, root, graph, text)
			}
			want := &Outcome{}
			if data, err = os.ReadFile(graph); err != nil {
				t.Fatal(err)
			}
			if want.Graph, err = ReadGraph(data); err != nil {
				t.Fatal(err)
			}
			if data, err = os.ReadFile(text); err != nil {
				t.Fatal(err)
			}
			want.Summary = string(data)
			got := ours.Run(root, WantGraph|WantSummary)
			got.Scores, got.Messages = "", ""
			if ds := Compare(want, got); len(ds) > 0 {
				t.Errorf("%s:\n%s", c.rule, Report(ds, 20))
			}
		})
	}
}

// record writes what the oracle makes of a document.
func record(t *testing.T, root *cib.Element, graph, text string) {
	o := oracleFor(t)
	out := o.Run(root, WantGraph|WantSummary)
	if out.Err != nil {
		t.Fatal(out.Err)
	}
	for name, data := range map[string][]byte{graph: o.graph, text: []byte(out.Summary)} {
		if err := os.WriteFile(name, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
