package exclusion

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestFit(t *testing.T) {
	const document = `<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration>
<crm_config>%s</crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>%s</resources><constraints/>%s</configuration><status/></cib>`
	set := func(kind, id, name, value string) string {
		return fmt.Sprintf(`<%s id="%s"><nvpair id="%[2]s-1" name="%s" value="%s"/></%[1]s>`, kind, id, name, value)
	}
	meta := func(name, value string) string { return set("meta_attributes", "m", name, value) }
	vm := func(inside string) string {
		return `<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">` + inside + `</primitive>`
	}
	watchdog := func(value string) string { return set("cluster_property_set", "o", "stonith-watchdog-timeout", value) }
	const stop = `<operations><op id="stop" name="stop" interval="0" timeout="90s"/></operations>`
	for name, c := range map[string]struct {
		options, resources, defaults string
		// want is the release-timeout of vm afterwards, in seconds.
		want   time.Duration
		fitted bool
	}{
		"default timeout":     {resources: vm(""), want: 25, fitted: true},
		"stop timeout":        {resources: vm(stop + meta("priority", "1")), want: 100, fitted: true},
		"op_defaults":         {resources: vm(""), defaults: "<op_defaults>" + meta("timeout", "60s") + "</op_defaults>", want: 70, fitted: true},
		"template":            {resources: `<template id="t" class="ocf" provider="heartbeat" type="podman">` + stop + `</template><primitive id="vm" template="t"/>`, want: 100, fitted: true},
		"promotable":          {resources: `<clone id="c">` + meta("promotable", "true") + vm(stop) + `</clone>`, want: 120, fitted: true},
		"clone on one node":   {resources: `<clone id="c">` + meta("clone-max", "1") + vm(stop) + `</clone>`, want: 100, fitted: true},
		"shared set":          {resources: vm(meta("priority", "1")) + `<primitive id="other" class="lsb" type="x"><meta_attributes id-ref="m"/></primitive>`, want: 25, fitted: true},
		"id in use":           {resources: vm(set("instance_attributes", "vm-meta_attributes", "config", "/x")), want: 25, fitted: true},
		"short watchdog time": {options: watchdog("99s"), resources: vm(stop), want: 100, fitted: true},
		"long watchdog time":  {options: watchdog("100s"), resources: vm(stop)},
		"clone on every node": {resources: `<clone id="c">` + vm(stop) + `</clone>`},
		"own":                 {resources: vm(stop + meta(ReleaseTimeout, "7s")), want: 7},
		"own zero":            {resources: vm(stop + meta(ReleaseTimeout, "0"))},
		"of the group":        {resources: `<group id="g">` + meta(ReleaseTimeout, "7s") + vm(stop) + `</group>`, want: 7},
		"rsc_defaults":        {resources: vm(stop), defaults: "<rsc_defaults>" + meta(ReleaseTimeout, "7s") + "</rsc_defaults>", want: 7},
		"within reach":        {resources: `<primitive id="vm" class="ocf" provider="heartbeat" type="nginx"/>`},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := cib.Parse(fmt.Appendf(nil, document, c.options, c.resources, c.defaults), name)
			if err != nil {
				t.Fatal(err)
			}
			now := time.Unix(0, 0)
			got, fitted, err := Fit(root, now)
			if err != nil || cib.Check(got) != nil {
				t.Fatal(err, cib.Check(got))
			}
			r, err := Read(got, "n1", nil, now)
			if err != nil {
				t.Fatal(err)
			}
			if r.Resources["vm"].Release != c.want*time.Second || r.Resources["other"].Release != 0 || (got != root) != c.fitted {
				t.Errorf("want %ds for vm alone:\n%s", c.want, cib.Print(got))
			}
			if strings.Contains(fmt.Sprint(fitted), fmt.Sprintf("vm gets release-timeout=%ds", c.want)) != c.fitted {
				t.Errorf("reported: %v", fitted)
			}
			if same, _, err := Fit(root, now, "other"); err != nil || same != root {
				t.Errorf("a resource that was not named has changed: %v", err)
			}
		})
	}
}
