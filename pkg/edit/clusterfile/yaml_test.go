package clusterfile

import (
	"strings"
	"testing"
)

func TestSyntaxErrorNamesTheLineWhereItBegins(t *testing.T) {
	const before, after = "resources:\n  x:\n    agent: Dummy\n", "\n  y:\n    agent: Dummy\n  z:\n    agent: \"Dummy\"\n"
	for _, line := range []string{"    prefer: [a, b", "    params: {fake: 1", "    group: \"g", "    group", "   group: g"} {
		if _, err := newCluster(t).build(before + line + after); err == nil || !strings.Contains(err.Error(), "f:4: error: this is not YAML") {
			t.Errorf("%q gives %v", line, err)
		}
	}
}

func TestLongLinesAreNotFolded(t *testing.T) {
	long := strings.Repeat("word ", 30) + "end"
	v := &value{kind: kindMap, fields: []field{{"description", 0, &value{kind: kindText, text: long}}}}
	if got, err := v.yaml(); err != nil || string(got) != "description: "+long+"\n" {
		t.Errorf("%q, %v", got, err)
	}
}
