package oracle_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine/oraclefuzz"
)

// monOptions are options of crm_mon, each with how many of ten lines have it. Behind -L
// Debian's reads no -m2.
var monOptions = []struct {
	words string
	often int
}{
	{"-r", 4}, {"-n", 3}, {"-R", 3}, {"-b", 2}, {"-f", 2}, {"-A", 2}, {"-o", 2}, {"-t", 1}, {"-m2", 1}, {"-m3", 1}, {"-c", 1}, {"-L", 1}, {"-D", 1}, {"-j", 1}, {"-Q", 1},
	{"--node NODE", 1}, {"--resource RSC", 1}, {"--include=all", 1}, {"--include=SECTION", 1}, {"--exclude=SECTION", 1},
}

var (
	monSections = strings.Fields("attributes bans counts dc failcounts failures fencing fencing-pending fencing-succeeded maint-mode nodes operations options resources stack summary tickets times none")
	// questions are those of crm_resource, and changes that a file shows.
	questions = strings.Split("-L|-l|-O|-o|-O -r RSC|-o -r RSC|-O -N NODE|-o -N NODE|-W -r RSC|-W -r RSC|-W -Q -r RSC|-a -r RSC|-a -r RSC|-A -r RSC|-A -r RSC|-a -f -r RSC|-A -f -r RSC|-q -r RSC|-w -r RSC|"+
		"-Y|-Y -r RSC|-Y -N NODE|-Y -r RSC -N NODE|-g PARAM -r RSC|-g META -m -r RSC|-g META -m -r RSC|-g cpu -z -r RSC|-G PROPERTY -r RSC|"+
		"-p META -m -v true -r RSC|-p PARAM -v 1 -r RSC|-d META -m -r RSC|-d PARAM -r RSC|-M -r RSC|-M -r RSC -N NODE|-B -r RSC|-B -r RSC -N NODE|-M --promoted -r RSC -N NODE|"+
		"-B --promoted -r RSC|-U -r RSC|-U -r RSC -N NODE|-U -r RSC -e|-D -t primitive -r RSC|--digests -r RSC -N NODE", "|")
	someMeta = strings.Fields("target-role is-managed resource-stickiness migration-threshold clone-max clone-node-max globally-unique interleave notify priority maintenance failure-timeout multiple-active remote-node")
	someIDs  = regexp.MustCompile(`<(?:primitive|group|clone|master|bundle|template|tag)\s[^>]*?\bid="([^"]+)"`)
	someName = regexp.MustCompile(`<nvpair\s[^>]*?\bname="([^"]+)"`)
)

// randomLine makes a command line with names of the document in it.
func randomLine(rng *rand.Rand, text []byte) []string {
	var line string
	switch n := rng.IntN(20); {
	case n < 8:
		line = "crm_mon -1"
		for _, o := range monOptions {
			if rng.IntN(10) < o.often {
				line += " " + o.words
			}
		}
	case n < 15:
		line = "crm_resource " + one(rng, questions)
	case n < 18:
		line = "crm_verify -x FILE" + one(rng, []string{"", " -V", " -V", " -VV", " -VVV"})
	default:
		line = one(rng, []string{"crm_rule -c -r RULE", "cibadmin -Q -o SCOPE", "crm_ticket -l", "crm_ticket -L", "crm_attribute -G -n PARAM", "crm_standby -G -N NODE", "crm_failcount -G -r RSC -N NODE"})
	}
	words := strings.Fields(line)
	for i, w := range words {
		head, tail, cut := strings.Cut(w, "=")
		if !cut {
			head, tail = "", w
		} else {
			head += "="
		}
		name := ""
		switch tail {
		case "RSC":
			if name = pick(rng, someIDs, text); rng.IntN(6) == 0 && name != "" {
				name += one(rng, []string{":0", ":1", ":9", "x"})
			}
		case "NODE":
			name = pick(rng, nodeName, text)
		case "RULE":
			name = pick(rng, ruleID, text)
		case "PARAM":
			name = pick(rng, someName, text)
		case "META":
			name = one(rng, someMeta)
		case "PROPERTY":
			name = one(rng, strings.Fields("id class provider type description"))
		case "SCOPE":
			name = one(rng, someSections)
		case "SECTION":
			name = one(rng, monSections)
		default:
			continue
		}
		if name == "" {
			name = "none"
		}
		words[i] = head + name
	}
	return words
}

var ruleID = regexp.MustCompile(`<rule\s[^>]*?\bid="([^"]+)"`)

// damage changes a document without regard for the schema.
func damage(rng *rand.Rand, root *cib.Element) *cib.Element {
	for range 1 + rng.IntN(3) {
		var all []*cib.Element
		root.Walk(func(e *cib.Element) bool {
			if e.IsElement() && e != root {
				all = append(all, e)
			}
			return true
		})
		e := one(rng, all)
		by := *e
		by.Attrs = append([]cib.Attr(nil), e.Attrs...)
		attr := rng.IntN(max(1, len(by.Attrs)))
		switch what := rng.IntN(7); {
		case what == 0:
			by.Name = one(rng, []string{"primitive", "nvpair", "foo", "group", "rsc_location", "meta_attributes"})
		case what == 1:
			by.Attrs = append(by.Attrs, cib.Attr{Name: "bogus", Value: "1"})
		case what == 2:
			by.Children = append(append([]*cib.Element(nil), e.Children...), one(rng, all))
		case len(by.Attrs) == 0:
		case what == 3:
			by.Attrs = append(by.Attrs[:attr], by.Attrs[attr+1:]...)
		default:
			by.Attrs[attr].Value = one(rng, []string{"", "x", "-1", "nothing", "INFINITY", "true", "1 2", "a&b"})
		}
		root = exchanged(root, e, &by)
	}
	return root
}

// exchanged is the tree with another element for one of its own.
func exchanged(e, old, by *cib.Element) *cib.Element {
	if e == old {
		return by
	}
	out := *e
	out.Children = nil
	for _, k := range e.Children {
		out.Children = append(out.Children, exchanged(k, old, by))
	}
	return &out
}

// randomDocument makes the document of a seed: a mutant of a conformance case, one
// made up, or one of these damaged.
func randomDocument(t *testing.T, corpus *oraclefuzz.Corpus, seed uint64) (string, []byte) {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 5))
	kind, root := "mutant", corpus.Mutate(seed)
	if rng.IntN(5) < 2 {
		var err error
		if root, err = oraclefuzz.GenerateMore(seed); err != nil {
			t.Fatal(err)
		}
		kind = "made up"
	}
	if rng.IntN(6) == 0 {
		kind, root = "damaged "+kind, damage(rng, root)
	}
	return kind, cib.Print(root)
}

// valid tells whether the schema allows a document.
func valid(t *testing.T, text []byte) bool {
	t.Helper()
	root, err := cib.ParseText(string(text), "document")
	if err != nil {
		t.Fatal(err)
	}
	return !slices.ContainsFunc(cib.Check(root), func(p cib.Problem) bool { return p.Severity == cib.Error })
}

// TestRandomTextEqualsDebian compares random command lines on random documents: five
// on each of QUORATE_LINES documents, 25 by default, from QUORATE_SEED on. QUORATE_KEEP=DIR
// keeps the documents on which something differs. Of a document that the schema refuses
// only the exit code of crm_verify is compared: Debian's other commands do not read it,
// and what is wrong is told in the words of its XML library.
func TestRandomTextEqualsDebian(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/crm_mon"); err != nil {
		t.Skip("SKIPPED: /usr/sbin/crm_mon is absent (Debian: pacemaker-cli-utils)")
	}
	if _, err := os.Stat(cases); err != nil {
		t.Skip("SKIPPED: ../shared/conformance is absent")
	}
	corpus, err := oraclefuzz.ReadCorpus(cases)
	if err != nil {
		t.Fatal(err)
	}
	first, count := seedOf(t), linesOf(t, 25)
	t.Setenv("LC_ALL", "C")
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	only := regexp.MustCompile(os.Getenv("QUORATE_ONLY"))
	var y tally
	for seed := first; seed < first+uint64(count); seed++ {
		kind, text := randomDocument(t, corpus, seed)
		rng, good := rand.New(rand.NewPCG(seed, 6)), valid(t, text)
		for i := range 5 {
			words := randomLine(rng, text)
			if !good {
				if i == 0 {
					check := []string{"crm_verify", "-x", file}
					y.count("crm_verify of what is invalid", onCopy(t, file, text, check, ours).code == kept(t, file, text, check).code)
				}
				continue
			}
			if !only.MatchString(kind + ": " + strings.Join(words, " ")) {
				continue
			}
			for i := range words {
				words[i] = strings.Replace(words[i], "FILE", file, 1)
			}
			if !y.compare(t, file, fmt.Sprintf("%d (%s)", seed, kind), text, words[0], words) {
				if dir := os.Getenv("QUORATE_KEEP"); dir != "" {
					if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%d.xml", seed)), text, 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
	}
	y.report(t, 0.95)
}
