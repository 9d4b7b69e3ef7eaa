package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

func TestEditsKeepTheAdministratorsLines(t *testing.T) {
	const rules = "local all all peer\n"
	for _, c := range []struct{ got, want string }{
		{withInclude("a = 1"), "a = 1\n" + includeLine},
		{withInclude(includeLine + "# b = 2\n"), includeLine + "# b = 2\n"},
		{withInclude("a = 1\n" + includeLine + "b = 2\n"), "a = 1\nb = 2\n" + includeLine},
		{without("Port = '1'\nportal = 2\n", map[string]string{"port": ""}), "# set by Quorate: Port = '1'\nportal = 2\n"},
		{withRules("mine\n", rules), rulesBegin + rules + rulesEnd + "mine\n"},
		{withRules("first\n"+rulesBegin+"old\n"+rulesEnd+"last\n", rules), rulesBegin + rules + rulesEnd + "first\nlast\n"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestSyncNames(t *testing.T) {
	for _, names := range [][]string{nil, {postgres.Nobody}, {"1st.example.org", "any"}} {
		if got := syncNames(syncSetting(names)); !slices.Equal(got, names) {
			t.Errorf("%q comes back as %q", names, got)
		}
	}
	for _, other := range []string{"n1", "*", `FIRST 1 ("n1")`, `ANY 2 ("n1", "n2")`} {
		if got := syncNames(other); len(got) != 1 || !strings.HasPrefix(got[0], "(") {
			t.Errorf("%s is taken for %q", other, got)
		}
	}
}

func FuzzParseLine(f *testing.F) {
	f.Add(`it's a \ value # not a comment`)
	f.Fuzz(func(t *testing.T, text string) {
		if once := withInclude(text); withInclude(once) != once {
			t.Errorf("%q changes again", once)
		}
		if name, value := parseLine(definition.Line("a.b", text)); !strings.ContainsAny(text, "\r\n") && (name != "a.b" || value != text) {
			t.Errorf("%q comes back as %s = %q", text, name, value)
		}
	})
}
