package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

func TestLifetimesBesideNtpdAndDnsmasq(t *testing.T) {
	dir := t.TempDir()
	conf := filepath.Join(dir, "lan.conf")
	if err := os.WriteFile(conf, []byte("conf-dir="+dir+"\ndhcp-range=::,constructor:eth0,ra-only\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		ip, lifetime string
		deadtime     time.Duration
		command      string
		named        bool
	}{
		{"192.0.2.1", "true", 5, "ntpd", true},
		{"192.0.2.1", "true", 10, "ntpd", false},
		{"192.0.2.1", "false", 5, "ntpd", false},
		{"fd00::1", "true", 10, "dnsmasq -C " + conf, true},
		{"fd00::1", "true", 10, "dnsmasq --conf-file=/dev/null -7 " + dir + ",.old", true},
		{"fd00::1", "true", 5, "dnsmasq --conf-file=/dev/null", false},
		{"fd00::1", "true", 10, "dnsmasq -C " + conf + "/unreadable", true},
		{"fd00::1", "false", 10, "dnsmasq -C " + conf, false},
		{"192.0.2.1", "true", 10, "dnsmasq -C " + conf, false},
	} {
		root, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
			<instance_attributes id="i"><nvpair id="ip" name="ip" value="`+c.ip+`"/></instance_attributes>
			<meta_attributes id="m"><nvpair id="l" name="address-lifetime" value="`+c.lifetime+`"/></meta_attributes>
			</primitive></resources><constraints/></configuration><status/></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Now(), pengine.Options{StatusOnly: true, Constraints: true})
		if err != nil {
			t.Fatal(err)
		}
		in, args := inspector{Host{Name: "n1"}, &Inspection{}}, strings.Fields(c.command)
		in.lifetimes(res, c.deadtime*time.Second, true, programs{args[0]: args})
		if named := len(in.Findings) == 1 && strings.HasPrefix(in.Findings[0].Text, args[0]); named != c.named {
			t.Errorf("%+v: %v", c, in.Findings)
		}
	}
}
