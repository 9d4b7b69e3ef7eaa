package clusterfile

import (
	"strings"
	"testing"
)

func TestWhatPeopleType(t *testing.T) {
	c := newCluster(t)
	diff := c.apply(`# a comment
%YAML 1.2
---
fence: disable
resources:
  vip: {agent: IPaddr, params: {ip: 192.0.2.10/24}, check: "systemd:haproxy"}
  vip6: {agent: IPaddr, params: {ip: "2001:db8::10/64"}}
  data: {agent: Filesystem, params: {device: LABEL=data, directory: /srv/data}}
lvs:
  web:
    address: 192.0.2.11:80,443,8000-8010
    real: [web1 address=10.0.0.11, 10.0.0.12]
    fallback: localhost
`)
	for _, want := range []string{"cidr_netmask", "systemd:haproxy", "LABEL=data", "192.0.2.11:80,443,8000-8010", "web1 address=10.0.0.11", "localhost address=127.0.0.1"} {
		if !strings.Contains(diff, want) || strings.Contains(diff, "/24") || strings.Contains(diff, "element") {
			t.Fatalf("no %q in short form in\n%s", want, diff)
		}
	}
	if _, err := c.build("resources: {vip: {agent: IPaddr, params: {ip: 192.0.2.10/24, cidr_netmask: 25}}}"); err == nil || !strings.Contains(err.Error(), "disagree") {
		t.Error(err)
	}
}

func TestCheckNeedsNoDNS(t *testing.T) {
	c := newCluster(t)
	c.root = nil
	if _, err := c.build("fence: disable\nlvs: {web: {address: '192.0.2.11:80', real: [a.invalid, b.invalid]}}"); err != nil {
		t.Error(err)
	}
}
