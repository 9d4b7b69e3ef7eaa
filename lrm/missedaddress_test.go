package lrm

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestAddressThatAScriptMissesIsRemoved(t *testing.T) {
	r, link := newRig(t, nil), cable(t)
	r.write(filepath.Join(r.root, "resource.d", "heartbeat", "IPaddr2"), "true")
	address, _ := netlink.ParseAddr("192.0.2.77/24")
	if err := netlink.AddrAdd(link, address); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		resource, action, nic string
		stays                 bool
	}{
		{"never-ran", "stop", "", true},
		{"loopback", "start", "lo", true}, {"loopback", "stop", "lo", true}, {"loopback", "start", "lo", true},
		{"one", "start", "", true}, {"twin", "start", "", true},
		{"twin", "stop", "", true}, {"one", "stop", "", false},
	} {
		res := r.do(lrmcore.Op{Resource: step.resource, Class: "ocf", Provider: "heartbeat", Type: "IPaddr2", Name: step.action, Timeout: time.Minute,
			Params: map[string]string{"ip": "192.0.2.77", "nic": step.nic, "table": "7"}})
		have, err := netlink.AddrList(link, netlink.FAMILY_V4)
		if err != nil || !res.Succeeded() || slices.ContainsFunc(have, address.Equal) != step.stays {
			t.Fatalf("after %+v (%s) the interface has %v: %v", step, res.ExitReason, have, err)
		}
	}
}
