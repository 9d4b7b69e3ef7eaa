package e2e

import (
	"slices"
	"strings"
	"testing"
)

// TestStateStays: an old or hand-written configuration changes no state, and its plan comes true.
func TestStateStays(t *testing.T) {
	t.Parallel()
	c, a, b, spare := newLoggedCluster(t), directors[0], directors[1], directors[2]
	shell := func(line string, texts ...string) {
		t.Helper()
		out := strings.Join(strings.Fields(c.ok(a, "sh", "-ec", line)), " ")
		for _, text := range texts {
			if !strings.Contains(out, text) {
				t.Errorf("%s does not say %q: %s", line, text, out)
			}
		}
	}
	happened := func(want ...operation) {
		t.Helper()
		if got := c.operations(); !slices.Equal(got, want) {
			t.Fatalf("the agents did %v, and not %v", got, want)
		}
	}
	score := func(node, value string) { shell("crm_attribute -l forever -n master-db -N " + node + " -v " + value) }
	score(a, "1001")
	score(b, "1000")
	shell("quorate resource add db ocf:test:Ranked --promotable; quorate resource add web ocf:test:Dummy --prefer " + a)
	shell("quorate backup /var/lib/old.tar.gz; cibadmin -Q >/var/lib/old.xml")
	old := c.version()
	shell("quorate resource add disk ocf:test:Dummy --prefer " + b + "; quorate resource add app ocf:test:Dummy --with disk --after disk")
	score(a, "900")
	shell("quorate resource move web " + b + "; crm_standby -v on -N " + spare)
	if done := c.operations(); !slices.Contains(done, operation{"promote", "db", b}) {
		t.Fatalf("no switchover: %v", done)
	}
	notes := []string{a + " keeps master-db=900", spare + " keeps standby=on", "cli-prefer-web stays"}
	told := append([]string{"Stop disk ( " + b, "Stop app ( " + b}, notes...)

	version := c.version()
	shell("quorate cib rollback --dry-run "+old, told...)
	if happened(); c.version() != version {
		t.Error("the dry run made a version")
	}
	shell("quorate cib rollback "+old, told...)
	happened(operation{"stop", "app", b}, operation{"stop", "disk", b})
	version = c.version()
	shell("quorate cib rollback "+old, "already")
	shell("quorate restore /var/lib/old.tar.gz", append(notes, "already")...)
	shell("quorate cib plan /var/lib/old.xml", append(notes, "Nothing would change")...)
	if happened(); c.version() != version {
		t.Error("a configuration that differs in state only made a version")
	}

	// In a copy of the present version, an edit of state is meant. A new score outdates its plan.
	const wake = `cibadmin -Q | sed '/name="standby"/d' | quorate cib plan - --out /var/lib/plan.xml`
	shell(wake, "Start db")
	score(a, "901")
	if r := c.run(a, "quorate", "cib", "apply", "/var/lib/plan.xml"); r.code != 103 {
		t.Error(r)
	}
	shell(wake + "; quorate cib apply /var/lib/plan.xml")
	happened(operation{"start", "db", spare})

	c.write(a, "/var/lib/hand.xml", `<configuration><crm_config>`+options+`</crm_config><nodes/><resources>`+
		c.ok(a, "cibadmin", "-Q", "--xpath", "//clone")+`</resources><constraints/></configuration>`, 0o600)
	shell("quorate cib plan /var/lib/hand.xml --out /var/lib/plan.xml; quorate cib apply /var/lib/plan.xml", "Stop web ( "+b)
	happened(operation{"stop", "web", b})
}
