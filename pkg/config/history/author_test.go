package history

import "testing"

func TestAuthor(t *testing.T) {
	for want, e := range map[string]Entry{
		"root with quorate on n1":   {User: "root", Client: "quorate", Origin: "n1"},
		"root on n1":                {User: "root", Origin: "n1"},
		"the cluster on n2":         {User: "root", Client: "crmd", Origin: "n2"},
		"the initial configuration": {},
	} {
		if got := e.Author(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
