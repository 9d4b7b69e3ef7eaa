package clusterfile

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/lvs"
)

// sections are those of the CIB, in the order in which a new configuration has them.
var sections = []string{"crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "fencing-topology", "acls", "tags", "alerts"}

// timerNames are the timers of ha.cf that the file has keys for.
var timerNames = adminapi.TimerNames

// addressKeys are the keys of a resource that a virtual service has too, for its address.
var addressKeys = []string{"prefer", "avoid", "failback", "notify"}

var (
	aText    = &shape{text: true}
	aTruth   = &shape{text: true, truth: true}
	someText = &shape{text: true, items: aText}
	pairs    = &shape{each: aText}
)

// elementShape is the general form. Every other key is an attribute.
func elementShape() *shape {
	e := &shape{name: "element", each: aText, needs: "element"}
	e.keys = []key{
		{"element", "the tag in the CIB, such as rsc_location", aText},
		{"values", "the names and values of a set of attributes", pairs},
		{"contains", "the elements inside it", &shape{items: e}},
		{"text", "the text inside it", aText},
	}
	return e
}

func resourceKeys() []key {
	return []key{
		{"agent", "a type, such as IPaddr, or a full name, such as systemd:nginx. Without it, the entry changes a group, a clone or the address of a virtual service", aText},
		{"params", "the parameters of the agent", pairs},
		{"meta", "meta attributes", pairs},
		{"utilization", "what it takes of a node's capacity", pairs},
		{"op", "settings of operations, such as monitor.interval: 5s", pairs},
		{"operations", "all operations, in place of those that the agent suggests", &shape{items: &shape{each: aText, needs: "name"}}},
		{"prefer", "nodes to prefer, as NODE or NODE=SCORE", someText},
		{"avoid", "nodes never to run on", someText},
		{"with", "run only where these resources run", someText},
		{"apart", "never run where these resources run", someText},
		{"after", "start after these resources, and stop before them; NAME:promote only starts after that action, NAME:demote only stops after it", someText},
		{"group", "the group that it is a member of", aText},
		{"members", "for a group: its resources, in the order in which they start", someText},
		{"clone", "run it on every node", aTruth},
		{"promotable", "run it on every node, and promote one", aTruth},
		{"check", "run only on nodes that pass these checks", someText},
		{"follow", "run on the one node that passes this check, such as the leader of a database", aText},
		{"notify", "a program to run on each node that gains or loses it", aText},
		{"failback", "when to move back to the preferred node: never, or a delay", aText},
		{"without-quorum", "what a node without quorum does with an address", &shape{text: true, words: []string{"serve", "stop"}}},
		{"node", "the nodes that a fence device fences, as NODE or NODE=PLUG", someText},
	}
}

func serviceShape(resource []key) *shape {
	s := &shape{needs: "address", keys: []key{
		{"real", "the real servers, as ADDRESS[:PORT] [OPTION=VALUE]...", someText},
		{"check", "checks of each real server; all must pass", someText},
		{"sync", "the interface for the connection sync of all services, or off", aText},
		{"sync-id", "a number from 1 to 255 that tells clusters on the sync network apart", aText},
	}}
	for _, setting := range lvs.Settings {
		k := key{setting.Name, strings.ReplaceAll(setting.Help, "`", ""), aText}
		if isSwitch(setting) {
			k.shape = aTruth
		}
		s.keys = append(s.keys, k)
	}
	for _, k := range resource {
		if slices.Contains(addressKeys, k.name) || k.name == "without-quorum" {
			s.keys = append(s.keys, k)
		}
	}
	return s
}

func isSwitch(s lvs.Setting) bool { return s.Default == "yes" || s.Default == "no" }

func fileShape() *shape {
	element := elementShape()
	keys := resourceKeys()
	resource := &shape{name: "resource", keys: keys, general: element}
	timers, general := &shape{empty: true}, &shape{empty: true}
	for _, name := range timerNames {
		timers.keys = append(timers.keys, key{name, "as in ha.cf", aText})
	}
	for _, name := range sections {
		if name != "resources" {
			general.keys = append(general.keys, key{name, "elements of this section of the CIB", &shape{empty: true, items: element}})
		}
	}
	node := &shape{empty: true, text: true, items: aText, keys: []key{
		{"address", "its address or host name on each heartbeat network", someText},
		{"attributes", "node attributes, for rules", pairs},
		{"utilization", "its capacity", pairs},
	}}
	target := &shape{keys: []key{
		{"mail", "send mail to these addresses", someText},
		{"from", "the sender's address", aText},
		{"smtp", "the mail server, as HOST:PORT", aText},
		{"smtp-user", "log in to the mail server as this user", aText},
		{"smtp-password", "a reference to the password, such as file:///etc/smtp-password", aText},
		{"webhook", "a reference to the URL to post to, such as env://HOOK", aText},
		{"template", "post what this receiver needs", &shape{text: true, words: alert.Templates()}},
		{"body", "a template of the body to post", aText},
		{"headers", "headers of the post; a secret one is a reference", pairs},
		{"program", "run the program at this path", aText},
	}}
	return &shape{extensions: true, keys: []key{
		{"name", "the name of the cluster, with which its alerts begin", aText},
		{"nodes", "the nodes, with their heartbeat addresses", &shape{items: aText, each: node}},
		{"arbiter", "a further machine that votes and runs nothing, as NAME or NAME=ADDRESS", aText},
		{"interface", "the network interface of the heartbeats", aText},
		{"timers", "the timers of the heartbeats", timers},
		{"ha.cf", "further lines of ha.cf", someText},
		{"authkey", "a reference to the cluster's key", aText},
		{"schema", "the schema of the CIB, such as pacemaker-3.9", aText},
		{"options", "cluster options", &shape{empty: true, each: aText}},
		{"defaults", "defaults for all resources", &shape{empty: true, keys: []key{{"meta", "meta attributes", pairs}, {"op", "settings of operations, such as timeout", pairs}}}},
		{"fence", "the fence devices, or the word disable", &shape{text: true, words: []string{"disable"}, each: resource}},
		{"resources", "the resources, by name", &shape{empty: true, each: resource}},
		{"lvs", "the virtual services, by name", &shape{empty: true, each: serviceShape(keys)}},
		{"postgres", "the PostgreSQL databases, by name", &shape{empty: true, each: databaseShape()}},
		{"alerts", "whom the cluster tells, by name", &shape{empty: true, each: target}},
		{"cib", "what has no short form, by section of the CIB", general},
	}}
}
