package lrm

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// A missing secret rules this node out, and does not make a stop fail: that would
// get the node fenced.
func TestMissingSecret(t *testing.T) {
	t.Setenv("QUORATE_SECRETS", filepath.Join(t.TempDir(), "secrets.json"))
	r := newRig(t, nil)
	r.script("any", `[ "$1" != meta-data ]`)
	op := lrmcore.Op{Resource: "a", Class: "ocf", Provider: "test", Type: "any", Name: "start", Params: map[string]string{"pin": "lrm://"}, Timeout: time.Minute}
	if res := r.do(op); res.RC != lrmcore.ErrInstalled || !strings.Contains(res.ExitReason, "cibsecret set a pin") {
		t.Errorf("start: %+v", res)
	}
	op.Name = "stop"
	if res := r.do(op); res.RC != lrmcore.OK || len(res.Op.Params) != 1 {
		t.Errorf("stop: %+v", res)
	}
}
