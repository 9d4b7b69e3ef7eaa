package pengine

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestUsedAttributes(t *testing.T) {
	used := UsedAttributes(cib.New("cib").WithChild(cib.New("configuration").WithChildren(
		cib.New("rule", "score-attribute", "weight-%1").WithChild(cib.New("expression", "attribute", "pingd")),
		cib.New("rsc_colocation", "node-attribute", "rack"), cib.New("fencing-level", "target-attribute", "pdu"))))
	names := []string{"weight-db", "pingd", "rack", "pdu", healthPrefix, unfencedAttr, digestsAllAttr, digestsSecureAttr}
	// An attribute that the engine learns to read must be added to the reserved ones.
	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`attrs?[\[(]"([^"]+)"`).FindAllSubmatch(text, -1) {
			if !strings.HasSuffix(file, "_test.go") {
				names = append(names, string(m[1]))
			}
		}
	}
	for _, name := range names {
		if !used(name) {
			t.Errorf("%s counts as unused", name)
		}
	}
	if used("weight") || UsedAttributes(nil)("pingd") {
		t.Error("an attribute that nothing names counts as used")
	}
}
