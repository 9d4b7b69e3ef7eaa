package health

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestNotStoppedBeforeItIsProbed(t *testing.T) {
	for constraint, want := range map[string]ResourceState{
		"": Unknown,
		`<rsc_location id="l" rsc="db" node="b" score="-INFINITY" resource-discovery="never"/>`: Stopped,
	} {
		text := strings.NewReplacer("start", "stop", "<constraints/>", "<constraints>"+constraint+"</constraints>").Replace(pair)
		root, err := cib.Parse([]byte(text), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0), Explain: true})
		if err != nil || r.Resources[0].State != want {
			t.Errorf("%+v, %v; want %s", r, err, want)
		}
	}
}
