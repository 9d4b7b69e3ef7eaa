package layers

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestArchitecturePage compares the tables of docs/architecture.md with layers and cores.
func TestArchitecturePage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	all := imports(t)
	firstCell, name := regexp.MustCompile(`(?m)^\|[^|]*`), regexp.MustCompile("(\\*\\*)?`([^`]+)`")
	for i, l := range layers {
		_, table, _ := strings.Cut(strings.ToLower(string(page)), "### "+strings.ToLower(l.name)+"\n")
		table, _, _ = strings.Cut(table, "\n#")
		listed := name.FindAllStringSubmatch(strings.Join(firstCell.FindAllString(table, -1), ""), -1)
		if len(listed) == 0 {
			t.Errorf("the layer %q has no table", l.name)
		}
		for _, m := range listed {
			_, exists := all[m[2]]
			_, core := cores[m[2]]
			if !exists || layerOf(m[2]) != i || core != (m[1] != "") {
				t.Errorf("%s is listed under %q, but: exists %v, in that layer %v, core %v", m[0], l.name, exists, layerOf(m[2]) == i, core)
			}
		}
	}
}
