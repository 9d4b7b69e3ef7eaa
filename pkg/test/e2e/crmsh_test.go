package e2e

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// TestCrmsh has Debian's unmodified crmsh work on a live cluster of three nodes, where
// only our commands are to be found. Each step is also made with Debian's commands, on
// a machine without a cluster and a file of the CIB as it was before: exit code and
// resulting configuration must be the same.
func TestCrmsh(t *testing.T) {
	needs(t, "/usr/sbin/crm", "/usr/sbin/cibadmin")
	t.Parallel()
	c := newCluster(t)
	for _, n := range directors {
		c.write(n, "/etc/ha.d/ha.cf", calm, 0o600)
	}
	c.form()
	const live, debian, file = "litsha21", "litrout71", "/var/lib/cib.xml"
	c.says(live, []string{"cibadmin", "-Q", "-o", "crm_config"}, "dc-version") // from then on only the steps write
	c.ownSbin(live, "/lab/bin/*")
	for _, n := range []string{live, debian} {
		c.ok(n, "mkdir", "-p", "/var/lib/pacemaker/cib", "/var/tmp/crm", "/var/log/crmsh", "/var/cache/crm")
		c.write(n, "/var/lib/more.crm", "primitive l1 ocf:pacemaker:Dummy op monitor interval=15s\n", 0o644)
		c.write(n, "/var/lib/editor", "#!/bin/sh\nsed -i s/inf:/50:/ \"$1\" && touch -d '1 min' \"$1\"\n", 0o755)
	}
	crm := func(node, words string) result {
		env := "HOME=/var/tmp/crm CIB_shadow_dir=/var/tmp/crm PATH=/usr/sbin:/usr/bin EDITOR=/var/lib/editor"
		if node == debian {
			env += " CIB_file=" + file
		}
		line := env + " crm " + words
		if strings.HasPrefix(words, "configure edit") { // which wants a terminal
			line = "mkdir -p /dev/pts && mount -t devpts -o newinstance none /dev/pts && ln -sf pts/ptmx /dev/ptmx && script -qec '" + line + "' /dev/null"
		}
		return c.runWithin(2*time.Minute, node, "sh", "-c", line+" </dev/null")
	}
	configuration := func(text string) *cib.Element {
		root, err := cib.ParseText(text, "the CIB")
		if err != nil {
			t.Fatal(err)
		}
		return root.First("configuration")
	}
	steps, compared, all := 0, 0, os.Getenv("QUORATE_LONG") != ""
	if !all {
		t.Log("SKIPPED: most comparisons with Debian's commands; QUORATE_LONG=1 makes them all")
	}
	for line := range strings.Lines(testdata(t, "crmsh.txt")) {
		if line[0] == '#' {
			continue
		}
		line, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		line, fails := strings.CutPrefix(line, "!")
		line, liveOnly := strings.CutPrefix(line, "live ")
		c.write(debian, file, c.ok(live, "sh", "-c", "crm_resource --wait && cibadmin -Q"), 0o644)
		our := crm(live, line)
		if (our.code != 0) != fails || !strings.Contains(our.out, want) || strings.Contains(our.err, "Traceback") {
			t.Errorf("want failure %v and %q: %v", fails, want, our)
		}
		if steps++; liveOnly || !all && steps%4 != 0 && !strings.Contains(line, "sh1") { // those of the shadow build on each other
			continue
		}
		compared++
		if their := crm(debian, line); our.code != their.code {
			t.Errorf("the exit codes differ:\n%v%v", our, their)
		}
		if d := cib.Diff(configuration(c.ok(debian, "cat", file)), configuration(c.ok(live, "cibadmin", "-Q"))); len(d) > 0 {
			t.Errorf("crm %s: from Debian's configuration to ours: %v", line, d)
		}
	}
	t.Logf("%d steps, %d of them compared with Debian's commands", steps, compared)
	c.stop("litsha23")
	c.formed("litsha21", "litsha22")
	if r := crm(live, "node delete litsha23"); r.code != 0 || strings.Contains(c.ok(live, "cibadmin", "-Q", "-o", "nodes"), "litsha23") {
		t.Errorf("the node stays: %v", r)
	}
}
