package program

import "testing"

// TestEveryCommandIsDocumented: what is installed has a man page and completion.
func TestEveryCommandIsDocumented(t *testing.T) {
	pages := documented()
	for _, name := range linkNames() {
		if pages[name] == nil {
			t.Errorf("%s has no man page and no completion", name)
		}
	}
}
