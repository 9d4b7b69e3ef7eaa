package health

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
)

func TestCopyOutsideEndsGuarantee(t *testing.T) {
	root, err := cib.Parse([]byte(pair), "test")
	if err != nil {
		t.Fatal(err)
	}
	for cause, want := range map[finding.Cause]string{
		"runs-outside": "not guaranteed: db is active on b outside the cluster",
		"disk-full":    "guaranteed",
	} {
		a, b := statusOf("a", "b"), statusOf("b", "a")
		a.Lease.Exclusion = "guaranteed"
		b.Findings, b.Problems = finding.List{{Level: finding.Degraded, Code: "problem", Cause: cause, Object: "db", Text: "text"}}, []string{"text"}
		r, err := Assess(Input{Root: root, Local: a, Members: []*client.Status{b}, Now: time.Unix(10000, 0)})
		if err != nil {
			t.Fatal(err)
		}
		if r.Exclusion != want {
			t.Errorf("beside %s, exclusion is %q, want %q", cause, r.Exclusion, want)
		}
	}
}
