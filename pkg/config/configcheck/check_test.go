package configcheck

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/haresources"
)

const script = `#!/bin/sh
echo '<resource-agent name="db"><longdesc>R & D</longdesc><parameters>
<parameter name="host" required="1" obsoletes="addr"><content type="string"/></parameter>
<parameter name="addr" required="1" deprecated="1"><content type="string"/></parameter>
<parameter name="port"><content type="integer" default="1"/></parameter>
<parameter name="wait"><content type="integer" default="5s"/></parameter>
<parameter name="mode"><content type="select"><option value="sync"/><option value="async"/></content></parameter>
</parameters></resource-agent>'
`

func catalog(t *testing.T) *agentmeta.Catalog {
	dir := t.TempDir()
	const address = "#!/bin/sh\necho '<resource-agent><parameters><parameter name=\"ip\"/></parameters></resource-agent>'"
	for name, text := range map[string]string{"site/db": script, "heartbeat/IPaddr2": address} {
		file := filepath.Join(dir, "resource.d", name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return &agentmeta.Catalog{OCFRoot: dir, HeartbeatDir: dir}
}

func document(t *testing.T, sections string) *cib.Element {
	root, err := cib.ParseText("<cib><configuration>"+sections+"</configuration></cib>", "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func set(tag, pairs string) string {
	s := "<" + tag + ` id="cib-bootstrap-options">`
	for _, p := range strings.Fields(pairs) {
		name, value, _ := strings.Cut(p, "=")
		s += fmt.Sprintf(`<nvpair id=%q name=%q value=%q/>`, name, name, value)
	}
	return s + "</" + tag + ">"
}

func primitive(agent, params, more string) string {
	n, _ := agentmeta.ParseName(agent)
	return fmt.Sprintf(`<primitive id="r" class=%q provider=%q type=%q>%s%s</primitive>`, n.Class, n.Provider, n.Type, set("instance_attributes", params), more)
}

func resources(s string) string { return "<resources>" + s + "</resources>" }

func clone(max string) string {
	return resources(`<clone id="c">` + set("meta_attributes", "clone-max="+max) + primitive("ocf:quorate:Dummy", "", "") + "</clone>")
}

func TestCheck(t *testing.T) {
	one := func(agent, params string) string { return resources(primitive(agent, params, "")) }
	dummy := func(more string) string { return resources(primitive("ocf:quorate:Dummy", "", more)) }
	option := func(p string) string { return "<crm_config>" + set("cluster_property_set", p) + "</crm_config>" }
	agents := catalog(t)
	// Each expected finding is given by a part of its text; | separates them.
	for _, c := range [][2]string{
		{one("ocf:heartbeat:IPaddr", "ip=192.0.2.1 netmask=24"), ""},
		{one("ocf:heartbeat:IPaddr", "ip=lrm://"), ""},
		{one("ocf:heartbeat:IPaddr", "ipp=192.0.2.1"), `no parameter "ipp"; did you mean ip?|error: resource r: required parameter ip`},
		{one("ocf:heartbeat:IPaddr", "ip=192.0.2.300"), `error: resource r: ip="192.0.2.300"`},
		{one("ocf:heartbeat:IPaddr2", "ip=192.0.2.300"), "is not an IP address"},
		{one("ocf:heartbeat:IPaddr2", "ip=2001:db8::1/64"), "belongs in cidr_netmask"},
		{one("ocf:heartbeat:IPaddr2", "ip=www.example.com"), ""},
		{one("ocf:heartbeat:IPadr", ""), "did you mean ocf:heartbeat:IPaddr?"},
		{one("ocf:heartbeat:db", ""), "did you mean ocf:site:db?"},
		{one("ocf:heartbeat:Filesystem", "device=/dev/x directory=mnt fstype=ext4"), `directory="mnt"`},
		{resources(strings.Repeat(primitive("ocf:heartbeat:IPaddr", "ip=192.0.2.1", ""), 2)), "also the address of r"},
		{resources(primitive("ocf:heartbeat:IPaddr", "ip=192.0.2.1", "") + primitive("ocf:heartbeat:IPaddr", "ip=::ffff:192.0.2.1", "")), "also the address of r"},
		{resources(primitive("ocf:heartbeat:IPaddr", "ip=192.0.2.1", "") + primitive("ocf:heartbeat:IPaddr", "ip=192.0.2.1&#32;", "")), "also the address of r"},
		{resources(primitive("ocf:heartbeat:IPaddr", "ip=192.0.2.1", "") + primitive("heartbeat:IPaddr", "1=192.0.2.1/24", "")), "also the address of r"},
		{one("ocf:heartbeat:Filesystem", "device=/dev/x directory=/var/lib/ fstype=ext4"), "belongs to the system"},
		{one("lsb:no-such-script", ""), "not installed"},
		{one("stonith:fence_no_such_agent", ""), "not installed"},
		{one("ocf:site:db", "addr=a port=5 wait=1min mode=SYNC trace_ra=1"), ""},
		{one("ocf:site:db", "host=a port=http mode=fast"), "not a whole number|not one of sync, async"},
		{one("ocf:site:db", "host=a target-role=Stopped"), "is a meta attribute"},
		{resources(`<group id="g">` + set("instance_attributes", "host=a other=1") + primitive("ocf:site:db", "", "") + "</group>"), ""},
		{resources(`<template id="t" class="ocf" provider="site" type="db"/><primitive id="r" template="t"/>`), "required parameter host"},
		{dummy(set("meta_attributes", "target_role=Stopped owner=me")), "did you mean target-role?|info: "},
		{dummy(`<operations><op id="o" name="montior" interval="often" timeout="20ms"/></operations>`), "did you mean monitor?|not a time|check the unit"},
		{dummy(set("meta_attributes", "netwatch=false carrier-hold=short")), "not a time"},
		{option("stonith-enable=false"), "did you mean stonith-enabled?"},
		{option("stonith-enabled=flase"), "true or false"},
		{option("fencing-enabled=false node-pending-timeout=2h last-lrm-refresh=1"), ""},
		{option("default-resource-stickiness=1"), "in rsc_defaults"},
		{option("node-action-limit=all stonith-timeout=60ms transition-delay=2000"), "not a whole number|check the unit|delays every recovery by 33m20s"},
		{option("stonith-max-attempts=INFINITY stonith-watchdog-timeout=-1 transition-delay=500ms"), ""},
		{`<nodes><node id="1" uname="a">` + set("instance_attributes", "standy=on standby=off rack=1") + "</node></nodes>", "did you mean standby?"},
		{`<constraints><rsc_location id="l" rsc-pattern="*web("/></constraints>`, "rsc-pattern cannot be read"},
		{`<nodes><node id="1" uname="alice"/></nodes><constraints><rsc_location id="l"><rule><expression attribute="#uname" operation="ne" value="alic"/></rule></rsc_location></constraints>`, "did you mean alice?"},
		{dummy("") + `<fencing-topology><fencing-level id="f" target="a" devices="r,pdu"/></fencing-topology>`, `no fence device "pdu"`},
		{`<resources><clone id="c"><group id="g"><primitive id="r" class="ocf" provider="quorate" type="Dummy"/></group></clone></resources><constraints><rsc_location id="l" rsc="r"/></constraints>`, "put it on the clone c"},
		{clone("1000000"), "the limit is 1024"},
		{`<nodes><node id="1" uname="a"/><node id="1" uname="b"/><node id="2" uname="B"/></nodes>`, "same id|also that of node 1"},
		{`<nodes><node id="1" uname="alice"/></nodes><constraints><rsc_location id="l" node="alcie"/></constraints>`, "did you mean alice?"},
		{dummy("") + `<constraints><rsc_order id="o" first="r" then="r"/></constraints>`, "form a loop"},
	} {
		got, want := Check(t.Context(), document(t, c[0]), agents), strings.FieldsFunc(c[1], func(r rune) bool { return r == '|' })
		ok := len(got) == len(want)
		for i := 0; ok && i < len(got); i++ {
			ok = strings.Contains(got[i].String(), want[i]) && got[i].Line == 1
		}
		if !ok {
			t.Errorf("%s\n got %q\nwant %q", c[0], got, want)
		}
	}
}

func TestHaresources(t *testing.T) {
	groups, _, err := haresources.Parse(strings.NewReader("a 192.0.2.1/24 Delay::1\na Filesytem::/dev/x::/x\na Delay::soon\n"), "haresources")
	if err != nil {
		t.Fatal(err)
	}
	got := Haresources(t.Context(), groups, catalog(t))
	if len(got) != 2 || got[0].Line != 2 || !strings.Contains(got[0].Text, "Filesystem?") || got[1].Line != 3 {
		t.Errorf("got %q", got)
	}
}

func TestAdmit(t *testing.T) {
	value := func(n int) string {
		return resources(primitive("ocf:quorate:Dummy", "fake="+strings.Repeat("x", n), ""))
	}
	for i, c := range []struct {
		before, after string
		admitted      bool
	}{
		{"", clone("1024"), true},
		{"", clone("1025"), false},
		{"", clone("INFINITY"), false},
		{"", clone("99999999999999999999"), false},
		{clone("5000"), clone("5000") + "<tags/>", true},
		{clone("5000"), clone("5001"), false},
		{"", value(65536), true},
		{"", value(65537), false},
		{"", resources(strings.Repeat("<primitive/>", 10001)), false},
		{"", `<nodes><node id="1" uname="a"/><node id="2" uname="a"/></nodes>`, false},
	} {
		if err := Admit(document(t, c.before), document(t, c.after)); (err == nil) != c.admitted {
			t.Errorf("case %d: %v", i, err)
		}
	}
}

func TestLoopBlamesOneOfItsConstraints(t *testing.T) {
	root, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="a" class="lsb" type="x"/><primitive id="b" class="lsb" type="x"/><primitive id="c" class="lsb" type="x"/></resources><constraints>
<rsc_order id="ab" first="a" then="b"/>
<rsc_order id="ba" first="b" then="a"/>
<rsc_order id="bc" first="b" then="c"/></constraints></configuration></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	if found := Check(t.Context(), root, nil); len(found) != 1 || found[0].ID != "ba" || found[0].Line != 3 {
		t.Errorf("want one finding, at ba: %+v", found)
	}
}
