package oracle_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// holding is a document of two nodes with these resources; of each further section the
// first word of its text tells where it belongs.
func holding(resources string, more ...string) string {
	section := map[string]string{}
	for _, m := range more {
		where := "constraints"
		switch {
		case strings.HasPrefix(m, "<nvpair"):
			where = "crm_config"
		case strings.HasPrefix(m, "<lrm "):
			where = "history"
		}
		section[where] += m
	}
	return `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>` +
		`<crm_config><cluster_property_set id="o"><nvpair id="o-0" name="stonith-enabled" value="false"/>` + section["crm_config"] + `</cluster_property_set></crm_config>` +
		`<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints>` + section["constraints"] + `</constraints></configuration><status>` +
		`<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">` + section["history"] + `</node_state>` +
		`<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>` + "\n"
}

// dummy is a primitive; attributes are NAME=VALUE, of which meta attributes begin with "+".
func dummy(id string, attributes ...string) string {
	return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Dummy">` + sets(id, attributes...) + `</primitive>`
}

// sets are the meta and instance attributes of an element.
func sets(id string, attributes ...string) string {
	var meta, instance string
	for i, a := range attributes {
		name, value, _ := strings.Cut(a, "=")
		nv := fmt.Sprintf(`<nvpair id="%s-%d" name=%q value=%q/>`, id, i, strings.TrimPrefix(name, "+"), value)
		if strings.HasPrefix(a, "+") {
			meta += nv
		} else {
			instance += nv
		}
	}
	if meta != "" {
		meta = `<meta_attributes id="` + id + `-meta">` + meta + `</meta_attributes>`
	}
	if instance != "" {
		instance = `<instance_attributes id="` + id + `-params">` + instance + `</instance_attributes>`
	}
	return meta + instance
}

// TestSentencesEqualDebians compares what is said of mistakes that the schema allows and
// that recorded configurations do not have, each in a document of its own.
func TestSentencesEqualDebians(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/crm_verify"); err != nil {
		t.Skip("SKIPPED: /usr/sbin/crm_verify is absent (Debian: pacemaker-cli-utils)")
	}
	t.Setenv("LC_ALL", "C")
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	ops := func(inner string) string {
		return `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations>` + inner + `</operations></primitive>`
	}
	apart := `<group id="g">` + sets("g", "+collocated=false") + dummy("a") + dummy("b") + `</group>` + dummy("c")
	for name, text := range map[string]string{
		"an operation twice, for two roles": holding(ops(`<op id="x" name="monitor" interval="5" role="Started"/><op id="y" name="monitor" interval="5" role="Stopped"/>`)),
		"the same in a promotable clone":    holding(`<clone id="k">` + sets("k", "+promotable=true") + ops(`<op id="x" name="monitor" interval="5" role="Promoted"/><op id="y" name="monitor" interval="5" role="Unpromoted"/>`) + `</clone>`),
		"on-fail":                           holding(ops(`<op id="x" name="monitor" interval="10" on-fail="demote"/><op id="y" name="start" interval="0" on-fail="demote"/>`)),
		"interval-origin":                   holding(ops(`<op id="x" name="monitor" interval="10" interval-origin="foo"/>`)),
		"a bundle out of reach":             holding(`<bundle id="b"><docker image="i"/><network/>` + dummy("p") + `</bundle>`),
		"a port for two replicas":           holding(`<bundle id="b"><docker image="i" replicas="2" replicas-per-host="2"/><network control-port="99"/>` + dummy("p") + `</bundle>`),
		"with a group apart":                holding(apart, `<rsc_colocation id="l" rsc="c" with-rsc="g" score="INFINITY"/>`),
		"with itself":                       holding(dummy("a"), `<rsc_colocation id="l" rsc="a" with-rsc="a" score="INFINITY"/>`),
		"a pattern":                         holding(dummy("a"), `<rsc_location id="l" rsc-pattern="(" node="n1" score="1"/>`),
		"a container":                       holding(dummy("a", "+container=nothing")),
		"requires":                          holding(dummy("a", "+requires=foo")),
		"unfencing by itself":               holding(`<primitive id="a" class="stonith" type="fence_dummy">` + sets("a", "+requires=unfencing", "+provides=unfencing") + `</primitive>`),
		"numbers":                           holding(dummy("a", "+migration-threshold=-4") + dummy("b", "+priority=x", "+resource-stickiness=y", "+multiple-active=foo")),
		"numbers of a clone":                holding(`<clone id="k">` + sets("k", "+clone-max=-1", "+clone-node-max=1x") + dummy("a") + `</clone>`),
		"a probe with bad parameters": holding(dummy("a"), `<lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">`+
			`<lrm_rsc_op id="a_last_0" operation="monitor" operation_key="a_monitor_0" call-id="3" rc-code="2" op-status="4" interval="0" last-rc-change="0" exec-time="5" `+
			`transition-key="1:1:7:11111111-2222-3333-4444-555555555555" transition-magic="4:2;1:1:7:11111111-2222-3333-4444-555555555555"/></lrm_resource></lrm_resources></lrm>`),
		"a template of itself": holding(`<template id="t" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="a" template="a"/>`),
		"clones of different width": holding(`<clone id="k">`+dummy("a")+`</clone><clone id="l">`+sets("l", "+clone-node-max=2", "+interleave=true", "+globally-unique=true")+dummy("b")+`</clone>`,
			`<rsc_colocation id="m" rsc="l" with-rsc="k" score="INFINITY"/>`),
	} {
		for _, line := range []string{"crm_verify -x FILE", "crm_verify -x FILE -VV", "crm_mon -1 -r"} {
			compareOn(t, name, file, text, line)
		}
	}
	group := holding(`<group id="g">` + sets("g", "+x=1") + dummy("a", "x=1") + dummy("b", "+x=2") + `</group>` + dummy("c", "+x=3"))
	for _, r := range []string{"a", "b", "c", "g"} {
		for _, what := range []string{"-p x -v 9", "-p x -v 9 -m", "-p x -v 9 -z", "-p x -v 9 -f", "-d x", "-d x -m", "-g x"} {
			compareOn(t, "a name defined several times", file, group, "crm_resource "+what+" -r "+r)
		}
	}
}

// compareOn compares one command line on one document.
func compareOn(t *testing.T, name, file, text, line string) {
	t.Helper()
	words := strings.Fields(strings.Replace(line, "FILE", file, 1))
	a, b := onCopy(t, file, []byte(text), words, ours), onCopy(t, file, []byte(text), words, theirs)
	if !same(t, []byte(text), a, b) {
		t.Errorf("%s: %s: %s", name, line, firstDifference(a, b))
	}
}
