package lrm

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestPreferred(t *testing.T) {
	agent, _ := agents.Lookup("ocf", "heartbeat", "IPaddr2")
	start := lrmcore.Op{Type: "IPaddr2", Params: map[string]string{"ip": "10.0.0.1", "crm_feature_set": "3.16.2", lrmcore.PreferBuiltin: "true"}}
	for param, want := range map[[2]string]bool{
		{"nic", "eth0"}: true, {"CRM_meta_timeout", "20000"}: true,
		{lrmcore.PreferBuiltin, ""}: false, {"lvs_support", "true"}: false, {"table", "7"}: false, {"ip", "www"}: false, {"CRM_meta_clone", "0"}: false,
	} {
		op := start
		op.Params = maps.Clone(start.Params)
		if op.Params[param[0]] = param[1]; preferred(agent, &op) != want {
			t.Errorf("with %v: want %v", param, want)
		}
	}
	stop := lrmcore.Op{Type: "IPaddr2", Name: "stop", Params: map[string]string{"ip": "10.0.0.1"}}
	if stop.Inherit(&start); !preferred(agent, &stop) {
		t.Error("the script stops what the built-in agent has started")
	}
}

func TestTagsGoToTheBuiltInFilesystem(t *testing.T) {
	agent, _ := agents.Lookup("ocf", "heartbeat", "Filesystem")
	for device, want := range map[string]bool{"LABEL=data": true, "UUID=1234-ABCD": true, "-L data": false, "/dev/sdb1": false, "server:/a=b": false} {
		if op := (lrmcore.Op{Type: "Filesystem", Params: map[string]string{"device": device, "directory": "/srv/data"}}); preferred(agent, &op) != want {
			t.Errorf("%s: want %t", device, want)
		}
	}
}

func TestScriptsThatHaresourcesPassesOver(t *testing.T) {
	r := newRig(t, nil)
	for name, want := range map[string]bool{"IPaddr": true, "IPsrcaddr": true, "Filesystem": false} {
		r.write(r.root+"/rc.d/"+name, "exit 0")
		if _, got := r.builtin(&lrmcore.Op{Class: "heartbeat", Type: name}); got != want {
			t.Errorf("%s is built in: %t", name, got)
		}
	}
}
