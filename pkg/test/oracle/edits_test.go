package oracle_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

// Parts of which the command lines of cibadmin are made.
var (
	someSections = strings.Fields("resources constraints nodes crm_config status configuration op_defaults rsc_defaults acls tags fencing-topology foo cib all")
	somePaths    = strings.Fields("//primitive //primitive[1] //primitive[@id='a'] //nvpair //nix //resources //resources/* //node/@uname /cib /cib/configuration / //constraints")
	someObjects  = strings.Split(`<primitive id="a"/>|<primitive id="new" class="ocf" provider="heartbeat" type="Dummy"/>|<primitive id="new" class="ocf"/>|<primitive id="a" bogus="1"/>|`+
		`<primitive id="a" class="lsb" type="x"/>|<primitive/>|<nvpair id="nix" value="7"/>|<nvpair/>|<node id="q" uname="qq"/>|<node uname="n1"/>|<resources/>|<constraints/>|<foo/>|<foo><bar id="1"/></foo>|`+
		`<cib/>|<cib><configuration><resources><primitive id="new" class="lsb" type="x"/></resources></configuration></cib>|<configuration/>|<op_defaults/>|<tags/>|<tag id="t"><obj_ref id="a"/></tag>|`+
		`<tags><tag id="t"><obj_ref id="a"/></tag></tags>|<rsc_location id="q" rsc="a" node="n1" score="5"/>|<rsc_location id="q" rsc="a" node="n1" score="bad"/>|`+
		`<resources><primitive id="new" class="lsb" type="x"/><primitive id="a" class="lsb" type="x"/></resources>|<diff/>|<diff format="3"/>`, "|")
)

// editLine makes a command line of cibadmin.
func editLine(rng *rand.Rand) []string {
	words := []string{"cibadmin", one(rng, strings.Fields("-Q -C -C -M -M -R -D -d -P -E -B"))}
	verb := words[1]
	switch where := rng.IntN(5); {
	case where < 2:
		words = append(words, "-o", one(rng, someSections))
	case where == 2:
		words = append(words, "-A", one(rng, somePaths))
	}
	// Without XML, Debian's -R deletes what an XPath finds; here it is refused.
	if verb == "-R" || verb != "-Q" && verb != "-E" && verb != "-B" && rng.IntN(12) > 0 {
		words = append(words, "-X", one(rng, someObjects))
	}
	switch {
	case verb == "-M" && rng.IntN(2) == 0:
		words = append(words, "-c")
	case strings.Contains("-d -E", verb) && rng.IntN(4) > 0:
		words = append(words, "-f")
	case verb == "-Q" && rng.IntN(3) == 0:
		words = append(words, "-n")
	}
	return words
}

// counted are the versions in a file: there an edit always counts here, and not
// always with Debian's.
var counted = regexp.MustCompile(` (epoch|num_updates)="[^"]*"`)

// TestEditsEqualDebians compares cibadmin on a file by random command lines: as
// many as QUORATE_LINES says, 100 by default. QUORATE_SEED replays a run.
func TestEditsEqualDebians(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/cibadmin"); err != nil {
		t.Skip("SKIPPED: /usr/sbin/cibadmin is absent (Debian: pacemaker-cli-utils)")
	}
	seed, count := seedOf(t), linesOf(t, 100)
	rng := rand.New(rand.NewPCG(seed, 3))
	t.Setenv("LC_ALL", "C")
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	run := func(by func([]string) said, text string, words []string) said {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		s := by(words)
		left, _, err := cib.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s.left = counted.ReplaceAllString(string(cib.Print(left)), "")
		return s
	}
	for range count {
		words, text := editLine(rng), small
		if rng.IntN(3) == 0 {
			text = strings.Replace(text, "  <status/>\n", one(rng, []string{"", `  <status><node_state id="1" uname="n1"/></status>` + "\n"}), 1)
		}
		a, b := run(ours, text, words), run(theirs, text, words)
		if crashed(b.code) {
			t.Logf("%q: Debian's ends with code %d", words, b.code)
		} else if a != b {
			t.Errorf("%q: %s", words, firstDifference(a, b))
		}
	}
}
