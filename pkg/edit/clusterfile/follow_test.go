package clusterfile

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/edit"
)

func TestFollowIsAKey(t *testing.T) {
	const check = "http:/primary port=8008"
	for _, group := range []string{"", "g"} {
		c := newCluster(t)
		c.do(edit.Request{Do: edit.Option, Name: "stonith-enabled", Value: "false"})
		c.do(edit.Request{Do: edit.Add, Resource: "x", Definition: edit.Definition{Agent: "Dummy", Group: group, Follow: new(check), Checks: []string{"process:patroni"}}})
		text := string(roundTrip(t, c.root, c.catalog))
		if !strings.Contains(text, "follow: "+check) || strings.Contains(text, "stickiness") || strings.Contains(text, "element") {
			t.Fatal(text)
		}
		if diff := c.apply(strings.Replace(text, "/primary", "/leader", 1)); strings.Count(diff, "follow: ") != 2 || strings.Count(diff, "\n+") != 1 {
			t.Error(diff)
		}
		c.apply(strings.Replace(text, "    follow: "+check+"\n", "", 1))
		if text = string(roundTrip(t, c.root, c.catalog)); strings.Contains(text, "stickiness") || strings.Contains(c.ids(), "follow") {
			t.Errorf("left over in %s:\n%s", c.ids(), text)
		}
	}
}
