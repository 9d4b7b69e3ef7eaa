package exclusion

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestAddressThatOnlyItsStopReleasesIsAService(t *testing.T) {
	text := strings.Replace(fmt.Sprintf(sample, "60s"), `<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">`,
		`<primitive id="db" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="i"><nvpair id="i1" name="local_stop_script" value="/bin/true"/></instance_attributes>`, 1)
	root, err := cib.Parse([]byte(text), "sample")
	if err != nil {
		t.Fatal(err)
	}
	op := &lrmcore.Op{Resource: "db", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2", Params: map[string]string{"local_stop_script": "/bin/true"}}
	for device, deadline := range map[bool]time.Duration{false: time.Minute, true: 0} {
		r, err := Read(root, "n1", nil, time.Unix(0, 0))
		if err != nil {
			t.Fatal(err)
		}
		r.Fencing, r.Device = device, device
		s := Situation{Means: means}
		want := r.Want(s, exclusive)
		encoded, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got Terms
		if err := json.Unmarshal(encoded, &got); err != nil || !got.Same(want) {
			t.Fatalf("%s is read as %+v (%v), want %+v", encoded, got, err, want)
		}
		if times := r.Plan(s, got).Times(op, false); times.Deadline != deadline || times.Address {
			t.Errorf("device %v: %+v, want a service with the deadline %v", device, times, deadline)
		}
		if !r.Waits(got, "db", false) || r.Waits(got, "ip", false) {
			t.Errorf("device %v: by %s, the address db must wait and the plain one must not", device, encoded)
		}
	}
}
