package exclusion

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func withResources(t *testing.T, resources string) *cib.Element {
	t.Helper()
	root, err := cib.ParseText(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>`+resources+`</resources><constraints/></configuration><status/></cib>`, "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// shorthand makes a configuration of words ID=VALUE. An id that begins with "ip" is an address, "all" is cloned.
func shorthand(t *testing.T, words string) *cib.Element {
	var all strings.Builder
	for word := range strings.FieldsSeq(words) {
		id, value, _ := strings.Cut(word, "=")
		agent, around := "Dummy", "%s"
		if strings.HasPrefix(id, "ip") {
			agent = "IPaddr2"
		} else if id == "all" {
			around = `<clone id="clone">%s</clone>`
		}
		fmt.Fprintf(&all, around, fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="%s"><instance_attributes id="%[1]s-a">
<nvpair id="%[1]s-v" name="ip" value="%[3]s"/></instance_attributes></primitive>`, id, agent, value))
	}
	return withResources(t, all.String())
}

func TestWhatFollowsAnEdit(t *testing.T) {
	for _, c := range []struct {
		name string
		// configurations follow one another, and the records begin at the one after "upgrade".
		configurations []string
		running        string // ID=VALUE, or only an ID if the value is unknown
		started        string // what is known to have run as it is configured now
		want           string
	}{
		{"unchanged", []string{"a=1", "a=1 b=2"}, "a=1", "", ""},
		{"renamed", []string{"a=1 c=3", "b=1 c=3"}, "a=1", "", "b"},
		{"swapped", []string{"a=1 b=2 c=3", "a=2 b=1 c=3"}, "a=1", "", "a b"},
		{"swapped back", []string{"a=1 b=2", "a=2 b=1", "a=1 b=2"}, "a=2", "a b", "a b"},
		{"added between the start and the edit", []string{"a=1", "a=1 b=2", "a=3 b=2"}, "a=1", "", "a"},
		{"changed twice", []string{"a=1 b=2", "a=3 b=2", "a=3 b=1", "a=4 b=1"}, "a=1", "", "a b"},
		{"restarted between two changes", []string{"a=1 b=2", "a=3 b=2", "a=3 b=1", "a=4 b=1"}, "a=3", "", "a"},
		{"undone", []string{"a=1", "b=1", "a=1 c=2"}, "a=1", "", ""},
		{"a shared clone", []string{"a=1", "all=1"}, "a=1", "", ""},
		{"addresses", []string{"ip1=10.0.0.1", "ip2=10.0.0.1/24 ip3=10.0.0.3 ip4=name a=1"}, "ip1=10.0.0.1", "", "a ip2 ip4"},
		{"an address by name", []string{"ip1=name", "ip2=10.0.0.2"}, "ip1=name", "", "ip2"},
		{"a script that names an address", []string{"a=10.0.0.1", "ip1=10.0.0.1 ip2=10.0.0.2"}, "a=10.0.0.1", "", "ip1"},
		{"unknown and never edited", []string{"a=1", "a=1 b=2"}, "a", "", ""},
		{"unknown", []string{"a=1 b=1", "a=2 b=1", "a=2 b=1 c=1 d=1", "a=3 b=1 c=1 d=1 e=1"}, "a", "c e", "a d e"},
		{"removed before the upgrade", []string{"upgrade", "b=1 c=2 d=3", "b=1 c=2 d=4"}, "a=1", "c d", "b d"},
		{"changed before the upgrade", []string{"upgrade", "a=2 b=1 c=3", "a=4 b=1 c=3"}, "a=1", "c", "a b"},
		{"started before the upgrade", []string{"upgrade", "a=1 b=2 c=3", "a=4 b=1 c=3"}, "a=1", "", "a b"},
	} {
		var epochs Epochs
		for i, words := range c.configurations {
			if i > 0 && c.configurations[i-1] == "upgrade" {
				epochs = Epochs{}.Of(shorthand(t, words))
			} else if words != "upgrade" {
				epochs = epochs.After(shorthand(t, words))
			}
		}
		rules, err := Read(epochs.Root(), "n1", nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		rules.Epochs = epochs
		id, _, known := strings.Cut(c.running, "=")
		var running Fingerprint
		if known {
			running = definitions(shorthand(t, c.running))[id].Fingerprint
		}
		var waiting []string
		edit, outdated := rules.Outdated(id, running)
		for other := range rules.Resources {
			if outdated && rules.Follows(other, edit, func() bool { return slices.Contains(strings.Fields(c.started), other) }) {
				waiting = append(waiting, other)
			}
		}
		if slices.Sort(waiting); strings.Join(waiting, " ") != c.want {
			t.Errorf("%s: %q wait, want %q", c.name, waiting, c.want)
		}
	}
}

// Histories have the digest that the policy engine gives the parameters.
func TestDefinitionsAgreeWithThePolicyEngine(t *testing.T) {
	set := func(id, pairs string) string {
		text := `<instance_attributes id="` + id + `">`
		for pair := range strings.FieldsSeq(pairs) {
			name, value, _ := strings.Cut(pair, "=")
			text += `<nvpair id="` + id + name + `" name="` + name + `" value="` + value + `"/>`
		}
		return text + `</instance_attributes>`
	}
	const dummy = ` class="ocf" provider="heartbeat" type="Dummy">`
	root := withResources(t, `<template id="t"`+dummy+set("ts", "a=0 b=2")+`</template><primitive id="templated" template="t">`+set("s1", "a=1")+`</primitive>
<primitive id="plain"`+dummy+set("s2", "a=1 b=2 c=#default")+`</primitive><primitive id="referring"`+dummy+`<instance_attributes id-ref="s2"/></primitive>
<group id="g">`+set("s3", "a=0 b=2")+`<primitive id="member"`+dummy+set("s4", "a=1")+`</primitive></group>`)
	rules, err := Read(root, "n1", nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	all := definitions(root)
	for _, id := range []string{"templated", "plain", "referring", "member"} {
		if want := FingerprintOf(rules.Agents["plain"], rules.Digests["plain"]); want == "" || all[id].Fingerprint != want {
			t.Errorf("%s has the fingerprint %q, want %q", id, all[id].Fingerprint, want)
		}
	}
}

func TestOnlyAgentAndParametersMakeAnEdit(t *testing.T) {
	const before = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Started"/></meta_attributes>
<instance_attributes id="s1"><rule id="on" score="0"><expression id="e" attribute="#uname" operation="eq" value="n1"/></rule><nvpair id="v1" name="x" value="one"/></instance_attributes>
<instance_attributes id="s2"><nvpair id="v2" name="x" value="two"/></instance_attributes><operations><op id="o" name="monitor" interval="5s"/></operations></primitive>`
	first := Epochs{}.After(withResources(t, before))
	for word, edits := range map[string]bool{"Started": false, "5s": false, "v2": false, "Dummy": true, "n1": true, "one": true, "two": true} {
		if next := first.After(withResources(t, strings.Replace(before, word, "other", 1))); (next.Since["a"] > first.Since["a"]) != edits {
			t.Errorf("after a change of %s the epoch goes from %d to %d", word, first.Since["a"], next.Since["a"])
		}
	}
}
