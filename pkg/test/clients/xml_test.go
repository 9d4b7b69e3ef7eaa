package clients

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// cases are documents of many clusters.
const cases = "../../../../shared/conformance/cases/*.xml"

// leastEqual is the part of the documents that must be equal to Debian's. What is not
// are bundles and lost nodes under a filter by node, and what a lost guest node is told
// to be.
const leastEqual = 0.97

// The ids of a document that a line of the script may name.
var names = map[string]*regexp.Regexp{
	"RSC":  regexp.MustCompile(`<(?:primitive|group|clone|master|bundle)\s[^>]*?\bid="([^"]+)"`),
	"NODE": regexp.MustCompile(`<node\s[^>]*?\buname="([^"]+)"`),
	"RULE": regexp.MustCompile(`<rule\s[^>]*?\bid="([^"]+)"`),
}

// called is the command line that a document repeats.
var called = regexp.MustCompile(` request="[^"]*"`)

// filled returns the words of a line with ids of a document in the place of their
// names, or false if it has none.
func filled(rng *rand.Rand, words []string, file string, text []byte) ([]string, bool) {
	out := append([]string(nil), words...)
	for i, w := range out {
		if w == "FILE" {
			out[i] = file
		}
		for name, rx := range names {
			if !strings.Contains(w, name) {
				continue
			}
			ids := rx.FindAllSubmatch(text, -1)
			if len(ids) == 0 {
				return nil, false
			}
			out[i] = strings.ReplaceAll(w, name, string(ids[rng.IntN(len(ids))][1]))
		}
	}
	return out, true
}

// TestXML runs every command that has an XML form, with each of its options, on
// documents of many clusters: xmllint must find the result valid, and it must be what
// Debian's command prints. Lines that begin with "~" are not compared. QUORATE_CASES=N
// takes N documents a line instead of two, QUORATE_SEED others. A line that begins with
// "@CASE" is run on that document, and must be equal.
func TestXML(t *testing.T) {
	needsSchema(t)
	files, _ := filepath.Glob(cases)
	if len(files) == 0 {
		t.Skip("SKIPPED: ../shared/conformance is absent")
	}
	number := func(name string, usual int) int {
		if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
			return n
		}
		return usual
	}
	count, seed := number("QUORATE_CASES", 2), number("QUORATE_SEED", 1)
	t.Logf("QUORATE_SEED=%d QUORATE_CASES=%d", seed, count)
	_, err := os.Stat(filepath.Join(theirs, "crm_mon"))
	compare := err == nil
	if !compare {
		t.Log("Debian's pacemaker-cli-utils is not installed: the documents are not compared")
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	ask := func(bin string, text []byte, words []string) outcome {
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		o := run(t, bin, file, words, "")
		o.Stderr = ""
		return o
	}
	var docs []document
	equal, all := 0, 0
	for _, s := range script(t, "xml.txt") {
		h := fnv.New64a()
		fmt.Fprint(h, s.line)
		rng := rand.New(rand.NewPCG(uint64(seed), h.Sum64()))
		chosen := []string{}
		for _, i := range rng.Perm(len(files))[:count] {
			chosen = append(chosen, files[i])
		}
		name, pinned := strings.CutPrefix(s.args[0], "@")
		if pinned {
			chosen, s.args = []string{filepath.Join(filepath.Dir(cases), name+".xml")}, s.args[1:]
		}
		for _, path := range chosen {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			words, ok := filled(rng, s.args, file, text)
			if !ok {
				continue
			}
			words = slices.Insert(words, 1, "--output-as=xml")
			line := strings.TrimSuffix(filepath.Base(path), ".xml") + ": " + strings.Join(words, " ")
			our := ask(tools, text, words)
			docs = append(docs, document{line, our.Stdout})
			if !compare || s.loose {
				continue
			}
			debian := ask(theirs, text, words)
			if debian.Code < 0 || debian.Code > 128 {
				continue // what a program has written before it crashes is no measure
			}
			all++
			our.Stdout, debian.Stdout = called.ReplaceAllString(our.Stdout, ""), called.ReplaceAllString(debian.Stdout, "")
			if our == debian {
				equal++
				continue
			}
			if t.Logf("%s: %s", line, differing(our, debian)); pinned {
				t.Fail()
			}
		}
	}
	valid(t, docs)
	t.Logf("%d of %d documents are equal to Debian's", equal, all)
	if float64(equal) < leastEqual*float64(all) {
		t.Errorf("%d of %d documents are equal to Debian's, which is less than %.0f %%", equal, all, 100*leastEqual)
	}
}

// differing names the first difference of two outcomes.
func differing(our, debian outcome) string {
	if our.Code != debian.Code {
		return fmt.Sprintf("exit code %d, Debian's %d", our.Code, debian.Code)
	}
	for _, p := range [][2]string{{our.Stdout, debian.Stdout}, {our.After, debian.After}} {
		a, b := strings.Split(p[0], "\n"), strings.Split(p[1], "\n")
		for i := range min(len(a), len(b)) {
			if a[i] != b[i] {
				return fmt.Sprintf("%q, Debian's %q", a[i], b[i])
			}
		}
	}
	return "one is longer"
}
