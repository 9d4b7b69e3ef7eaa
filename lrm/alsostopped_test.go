package lrm

import (
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestMistakenFor(t *testing.T) {
	op := func(resource, name, class, agent string, params ...string) *lrmcore.Op {
		o := &lrmcore.Op{Resource: resource, Name: name, Class: class, Type: agent, Params: map[string]string{"CRM_meta_timeout": name}}
		if class == "ocf" {
			o.Provider = "heartbeat"
		}
		for i := 0; i < len(params); i += 2 {
			o.Params[params[i]] = params[i+1]
		}
		return o
	}
	address := op("a", "stop", "ocf", "IPaddr2", "ip", "192.0.2.1", "cidr_netmask", "24")
	server := op("a:0", "stop", "ocf", "redis", "port", "1")
	for _, tc := range []struct {
		what           string
		found, stopped *lrmcore.Op
		want           bool
	}{
		{"the address under another agent", op("b", "monitor", "ocf", "IPaddr", "ip", "192.0.2.1"), address, true},
		{"another address", op("b", "monitor", "ocf", "IPaddr2", "ip", "192.0.2.2", "cidr_netmask", "24"), address, false},
		{"the same parameters", op("b", "monitor", "ocf", "redis", "port", "1"), server, true},
		{"other parameters", op("b", "monitor", "ocf", "redis", "port", "2"), server, false},
		{"started by the cluster", op("b", "start", "ocf", "redis", "port", "1"), server, false},
		{"an instance of the same clone", op("a:1", "monitor", "ocf", "redis", "port", "1"), server, false},
		{"the same unit", op("b", "monitor", "systemd", "db"), op("a", "stop", "systemd", "db"), true},
		{"another unit", op("b", "monitor", "systemd", "web"), op("a", "stop", "systemd", "db"), false},
		{"no parameters", op("b", "monitor", "ocf", "Dummy"), op("a", "stop", "ocf", "Dummy"), false},
	} {
		if got := mistakenFor(tc.found, tc.stopped); got != tc.want {
			t.Errorf("%s: %v", tc.what, got)
		}
	}
}
