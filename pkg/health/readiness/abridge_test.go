package readiness

import (
	"reflect"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine/oraclefuzz"
)

func TestAbridgedDocumentGivesTheSamePlan(t *testing.T) {
	shortened := 0
	for seed := range uint64(300) {
		root, err := oraclefuzz.GenerateMore(seed + 1)
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range root.Path("configuration", "nodes").All("node") {
			name := node.Get("uname")
			short := abridge(root, name)
			if len(cib.PrintCompact(short)) < len(cib.PrintCompact(root)) {
				shortened++
			}
			want, wantErr := newPlan(root, name, nil)
			got, err := newPlan(short, name, nil)
			if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
				t.Errorf("seed %d: the plan of %s differs (errors: %v, %v)", seed+1, name, err, wantErr)
			}
		}
	}
	if shortened < 100 {
		t.Errorf("only %d documents became shorter", shortened)
	}
}
