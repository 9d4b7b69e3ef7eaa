package nodecore

import (
	"testing"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

func TestUnitsThatShareAMount(t *testing.T) {
	m, rules := unitMounts{}, &exclusion.Rules{Requires: map[string][]string{"b": {"between"}, "between": {"a"}}}
	for _, step := range []struct {
		name, id, device string
		warns            bool
	}{{"start", "a", "/dev/x", false}, {"start", "b", "/dev/x", false}, {"start", "c", "/dev/y", false}, {"start", "d", "/dev/x", true}, {"stop", "d", "/dev/x", false}} {
		changed := m.note(&lrm.Result{Op: lrm.Op{Resource: step.id, Name: step.name, Devices: map[string]string{step.device: "/srv"}}, Status: lrm.Done})
		if text := m.unordered(rules); !changed || (text != "") != step.warns {
			t.Errorf("%+v: changed %v, %q", step, changed, text)
		}
	}
}
