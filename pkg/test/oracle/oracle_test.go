package oracle_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/cibadmin"
	"github.com/quorate/quorate/pkg/cli/compat/crm"
	"github.com/quorate/quorate/pkg/cli/compat/crmmon"
	"github.com/quorate/quorate/pkg/cli/compat/crmresource"
)

const cases = "../../../../shared/conformance/cases"

// lines are the command lines that are compared: FILE is the document, RSC a
// resource, NODE a node and RULE a rule of it, and PAST a name that a history has.
var lines = []string{
	"crm_mon -1", "crm_mon -1 -r", "crm_mon -1 -n", "crm_mon -1 -n -r", "crm_mon -1 -r -f", "crm_mon -1 -r -A", "crm_mon -1 -o", "crm_mon -1 -o -t", "crm_mon -1 -c",
	"crm_mon -1 -L", "crm_mon -1 -N", "crm_mon -1 -D", "crm_mon -1 -D -r", "crm_mon -1 -b -r", "crm_mon -1 -R", "crm_mon -1 -R -r", "crm_mon -1 -j", "crm_mon -1 -rnfAotc",
	"crm_mon -1 --include=all", "crm_mon -1 --exclude=resources", "crm_mon -1 --node NODE", "crm_mon -1 -r --resource RSC",
	"crm_resource", "crm_resource -L", "crm_resource -l", "crm_resource -o", "crm_resource -O", "crm_resource -W -r RSC", "crm_resource -W -Q -r RSC",
	"crm_resource --constraints -r RSC", "crm_resource -A -r RSC", "crm_resource -q -r RSC", "crm_resource -w -r RSC", "crm_resource -Y", "crm_resource -Y -r RSC",
	"crm_resource -g target-role -m -r RSC", "crm_resource -G class -r RSC", "crm_resource -p target-role -m -v Stopped -r RSC",
	"crm_resource -M -r RSC", "crm_resource -M -r RSC -N NODE", "crm_resource -B -r RSC -N NODE", "crm_resource -U -r RSC",
	"crm_verify -x FILE", "crm_verify -x FILE -V", "crm_mon -1 -m2 -r", "crm_ticket -l", "crm_standby -G -N NODE", "crm_failcount -G -r RSC -N NODE",
	"crm_attribute -G -n stonith-enabled", "crm_rule -c -r RSC",
	"crm_mon -1 -Q", "crm_mon -1 -n -b", "crm_mon -1 -n -R", "crm_mon -1 -n -r -b", "crm_mon -1 -f -m3", "crm_mon -1 -b", "crm_mon -1 -A -R", "crm_mon -1 -o -R",
	"crm_mon -1 -f -R", "crm_mon -1 -t -n -R", "crm_mon -1 -r -n -R", "crm_mon -1 --include=none,nodes,attributes", "crm_mon -1 --include=options", "crm_mon -1 --exclude=summary --include=failcounts",
	"crm_mon -1 -A --node NODE", "crm_mon -1 -o --node NODE", "crm_mon -1 -o -t --resource RSC", "crm_mon -1 -n -r --resource RSC", "crm_mon -1 -L -R", "crm_mon -1 -c -f -A -D",
	"crm_mon -X", "crm_mon --output-as=xml", "crm_mon --output-as=xml -r", "crm_mon --output-as=xml -n", "crm_mon --output-as=xml -n -r", "crm_mon --output-as=xml --include=all -R",
	"crm_mon --output-as=xml --node NODE", "crm_mon --output-as=xml --resource RSC", "crm_mon --output-as=xml -t", "crm_mon --output-as=xml -f --exclude=nodes",
	"crm_resource -L --output-as=xml", "crm_resource -l --output-as=xml", "crm_resource -W -r RSC --output-as=xml",
	"crm_resource -a -r RSC --output-as=xml", "crm_resource -A -r RSC --output-as=xml",
	"crm_resource -Y --output-as=xml", "crm_resource -Y -r RSC --output-as=xml", "crm_resource -O -r RSC", "crm_resource -O -N NODE",
	"crm_resource -G id -r RSC", "crm_resource -g ip -r RSC",
	"crm_resource -p ip -v 1 -r RSC", "crm_resource -d target-role -m -r RSC", "crm_resource -d ip -r RSC",
	"crm_resource -B -r RSC", "crm_resource -M --promoted -r RSC -N NODE", "crm_resource -U -r RSC -N NODE", "crm_resource -U -N NODE", "crm_resource -U -r RSC -e",
	"crm_resource -W -r RSC -N NODE", "crm_resource -W -r nothing", "crm_resource -L -r RSC", "crm_resource -W", "crm_resource -Q -L",
	"crm_verify -x FILE -VV", "crm_verify -x FILE --output-as=xml", "crm_verify -x FILE -V --output-as=xml", "crm_rule -c -r RSC --output-as=xml",
	"crm_ticket -L", "crm_ticket -w", "crm_ticket -q -t a", "crm_attribute -G -n standby -N NODE",
	"crm_attribute -n foo -v bar", "crm_attribute -D -n stonith-enabled",
	"crm_resource -O --output-as=xml", "crm_resource -o --output-as=xml", "crm_resource -q -r RSC --output-as=xml", "crm_resource -w -r RSC --output-as=xml",
	"crm_resource -Y -r RSC -N NODE --output-as=xml", "crm_resource -Y -N NODE", "crm_resource -g resource-stickiness -m -r RSC --output-as=xml",
	"crm_resource -g cpu -z -r RSC", "crm_resource -S class -v lsb -r RSC", "crm_resource -M -f -r RSC -N NODE",
	"crm_attribute -G -n no-quorum-policy --output-as=xml", "crm_attribute -n foo -v bar -N NODE",
	"crm_mon -s", "crm_resource -p cpu -z -v 1 -r RSC", "crm_resource -D -t primitive -r RSC", "crm_attribute -n foo -v bar -t rsc_defaults",
	"crm_failcount -D -r RSC -N NODE",
	"crm_resource --digests -r RSC -N NODE --output-as=xml", "crm_resource -p is-managed -m -v false --recursive -r RSC", "crm_resource -Y --text-fancy",
	"crm_resource -W -r PAST", "crm_resource -q -r PAST", "crm_resource -Y -r PAST -N NODE", "crm_mon -1 -r --resource PAST",
	"crm_resource -B -r PAST -N NODE", "crm_mon -1 -rR --resource PAST --node NODE",
	"crm_attribute -G -l reboot -N NODE", "crm_rule -c -r RULE", "crm_ticket -c", "crm_verify -x FILE -VVV",
	"cibadmin -D -A //*[@id='RSC']", "cibadmin -M -A //*[@id='RSC'] -X <a><b/></a>", "cibadmin -Q -A //nothing", "cibadmin -6 -x FILE",
	"crm_mon -1 -VV", "crm_mon -1 -L -VV", "crm_resource -VV", "crm_resource -A -r RSC -VV",
	"crm_mon -1 --resource PAST --node NODE", "crm_mon -1 -nb --resource RSC", "crm_mon -1 -nb --resource PAST",
}

// freedID is where Debian's crm_resource prints other bytes in each run for the id of a
// colocation between a tag and a template.
var freedID = regexp.MustCompile(`^tags-coloc-order-2.xml crm_resource (-a|-A|--constraints) `)

var commands = map[string]func(*cli.Env) *cobra.Command{
	"crm_mon":      func(env *cli.Env) *cobra.Command { return crmmon.New(env, crmmon.Backend{}) },
	"crm_resource": crmresource.New,
	"crm_verify":   crm.NewCrmVerify, "cibadmin": cibadmin.New,
	"crm_ticket": crm.NewCrmTicket, "crm_standby": crm.NewCrmStandby, "crm_failcount": crm.NewCrmFailcount,
	"crm_attribute": crm.NewCrmAttribute, "crm_rule": crm.NewRule, "crmadmin": crm.NewCrmAdmin,
	"crm_node": crm.NewCrmNode, "attrd_updater": crm.NewAttrdUpdater, "iso8601": crm.NewISO8601,
}

// said is what a command does.
type said struct {
	code     int
	out, err string
	// left is the configuration afterwards, where it was changed.
	left string
}

// crashed tells whether an exit code is that of a program, or of one that a script
// called, which a signal has ended.
func crashed(code int) bool { return code < 0 || code > 128 }

func theirs(words []string) said {
	var out, errs bytes.Buffer
	cmd := exec.Command("/usr/sbin/"+words[0], words[1:]...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return said{code: -1, err: err.Error()}
	}
	return said{code: cmd.ProcessState.ExitCode(), out: out.String(), err: errs.String()}
}

func ours(words []string) said {
	var out, errs bytes.Buffer
	env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs}
	code := cli.Run(env, commands[words[0]](env), words[1:])
	return said{code: code, out: out.String(), err: cause.ReplaceAllString(errs.String(), "")}
}

// cause is the line that follows a refusal here, and only with -V in Debian's commands.
var cause = regexp.MustCompile(`(?m)^the configuration would not be valid: .*\n`)

// changing are the attributes that tell of the call: its time and its words.
var changing = regexp.MustCompile(` request="[^"]*"|<last_update [^>]*>`)

// comparable is what is compared of a text: without the time of the picture and
// spaces at the ends of lines.
func comparable(s, file string) string {
	var out []string
	for l := range strings.Lines(s) {
		l = changing.ReplaceAllString(strings.TrimRight(strings.ReplaceAll(l, file, "FILE"), " \n"), "")
		if !strings.HasPrefix(l, "  * Last updated: ") {
			out = append(out, l)
		}
	}
	return strings.Trim(strings.Join(out, "\n"), "\n")
}

// firstDifference names the first line in which two texts differ.
func firstDifference(a, b said) string {
	if a.code != b.code {
		return fmt.Sprintf("exit code %d, Debian's %d", a.code, b.code)
	}
	for _, p := range [][2]string{{a.out, b.out}, {a.err, b.err}, {a.left, b.left}} {
		x, y := strings.Split(p[0], "\n"), strings.Split(p[1], "\n")
		for i := range max(len(x), len(y)) {
			if l, m := at(x, i), at(y, i); l != m {
				return fmt.Sprintf("%q, Debian's %q", l, m)
			}
		}
	}
	return ""
}

func at(l []string, i int) string {
	if i < len(l) {
		return l[i]
	}
	return "(nothing)"
}

var (
	resourceID = regexp.MustCompile(`<(?:primitive|group|clone|master|bundle)\s[^>]*?\bid="([^"]+)"`)
	pastID     = regexp.MustCompile(`<lrm_resource\s[^>]*?\bid="([^"]+)"`)
	nodeName   = regexp.MustCompile(`<node\s[^>]*?\buname="([^"]+)"`)
)

func pick(rng *rand.Rand, rx *regexp.Regexp, text []byte) string {
	if l := rx.FindAllSubmatch(text, -1); len(l) > 0 {
		return string(l[rng.IntN(len(l))][1])
	}
	return ""
}

// linesPerCase is how many command lines each case gets: QUORATE_LINES=N, all with
// QUORATE_LONG=1, and in a short run one for every third case.
func linesPerCase(t *testing.T, i int, seed uint64) int {
	if os.Getenv("QUORATE_LONG") != "" {
		return len(lines)
	}
	if s := os.Getenv("QUORATE_LINES"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if (uint64(i)+seed)%3 != 0 {
		return 0
	}
	return 1
}

// chance is a number that is as good as random, and the same for the same words.
func chance(seed uint64, words ...string) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, seed, words)
	return h.Sum64()
}

// seedOf returns the seed of this run and logs it: QUORATE_SEED, a fresh one with
// QUORATE_LONG=1, or always the same, so that a change is not refused for what no
// change has brought.
func seedOf(t *testing.T) uint64 {
	t.Helper()
	seed := uint64(1)
	if os.Getenv("QUORATE_LONG") != "" {
		seed = uint64(os.Getpid())
	}
	if s := os.Getenv("QUORATE_SEED"); s != "" {
		if _, err := fmt.Sscan(s, &seed); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("QUORATE_SEED=%d", seed)
	return seed
}

// linesOf returns how many random command lines to compare: QUORATE_LINES, or usual.
func linesOf(t *testing.T, usual int) int {
	t.Helper()
	if s := os.Getenv("QUORATE_LINES"); s != "" {
		if _, err := fmt.Sscan(s, &usual); err != nil {
			t.Fatal(err)
		}
	}
	return usual
}

// TestTextEqualsDebian runs command lines on the conformance cases with both
// programs, each on a fresh copy of the file. QUORATE_SEED replays a run. The file
// after a change is compared too. QUORATE_ORACLE_CACHE=DIR keeps what Debian's
// programs answered; QUORATE_ONLY=REGEXP takes only lines that match.
func TestTextEqualsDebian(t *testing.T) {
	file := besideDebian(t)
	files, _ := filepath.Glob(cases + "/*.xml")
	seed := seedOf(t)
	only := regexp.MustCompile(os.Getenv("QUORATE_ONLY"))
	var y tally
	for i, name := range files {
		n := linesPerCase(t, i, seed)
		if n == 0 {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		chosen := slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return !only.MatchString(l) })
		slices.SortFunc(chosen, func(a, b string) int { return cmp.Compare(chance(seed, name, a), chance(seed, name, b)) })
		for _, line := range chosen[:min(n, len(chosen))] {
			if freedID.MatchString(filepath.Base(name) + " " + line) {
				continue
			}
			rng := rand.New(rand.NewPCG(chance(seed, name, line), 1))
			rsc, node := pick(rng, resourceID, text), pick(rng, nodeName, text)
			if strings.Contains(line, "RSC") && rsc == "" || strings.Contains(line, "NODE") && node == "" {
				continue
			}
			words := strings.Fields(strings.NewReplacer("RSC", rsc, "NODE", node, "FILE", file,
				"PAST", cmp.Or(pick(rng, pastID, text), "none"), "RULE", cmp.Or(pick(rng, ruleID, text), "none")).Replace(line))
			y.compare(t, file, strings.TrimSuffix(filepath.Base(name), ".xml"), text, line, words)
		}
	}
	y.report(t, 1)
}

// TestRareTexts compares what only few of the cases show, so that a short run would miss it.
func TestRareTexts(t *testing.T) {
	file := besideDebian(t)
	var y tally
	for name, line := range map[string]string{
		"bug-pm-12":                "crm_mon -1 --resource stateful-2:0 --node node-a",
		"bug-lf-2445":              "crm_mon -1 -nb --resource P",
		"promoted-failed-demote":   "crm_mon -1 -nb --resource ms-sf",
		"promoted_monitor_restart": "crm_mon -1 --resource MS_RSC_NATIVE:1",
		"dc-fence-ordering":        "crm_mon -1 -LD --node remote-rhel7-2",
		"target-1":                 "crm_mon -1 -rn --node c001n01",
		"remote-orphaned2":         "crm_mon -1 -V",
		"failed-probe-clone":       "crm_resource -V",
		"colocation-influence":     "crm_resource -A -V -r rsc1a",
	} {
		text, err := os.ReadFile(filepath.Join(cases, name+".xml"))
		if err != nil {
			t.Fatal(err)
		}
		y.compare(t, file, name, text, line, strings.Fields(line))
	}
	y.report(t, 1)
}

// besideDebian returns the file that the commands of both sides work on.
func besideDebian(t *testing.T) string {
	t.Helper()
	if _, err := os.Stat(cases); err != nil {
		t.Skip("SKIPPED: ../shared/conformance is absent")
	}
	if _, err := os.Stat("/usr/sbin/crm_mon"); err != nil {
		t.Skip("SKIPPED: /usr/sbin/crm_mon is absent (Debian: pacemaker-cli-utils)")
	}
	t.Setenv("LC_ALL", "C")
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	return file
}

// tally counts what was compared and what was equal, by the kind of command line.
type tally struct{ equal, total map[string]int }

// compare runs a command line with both programs and tells whether they did the same,
// or cannot be compared.
func (y *tally) compare(t *testing.T, file, name string, text []byte, kind string, words []string) bool {
	t.Helper()
	a, b := onCopy(t, file, text, words, ours), kept(t, file, text, words)
	if crashed(b.code) || strings.Contains(b.err, "fatal assertion") {
		return true // what a program has written before it crashes is no measure
	}
	if y.count(kind, same(t, text, a, b)) {
		return true
	}
	t.Logf("%s: %s: %s", name, strings.ReplaceAll(strings.Join(words, " "), file, "FILE"), firstDifference(a, b))
	return false
}

// count takes one comparison into account and returns its result.
func (y *tally) count(kind string, equal bool) bool {
	if y.total == nil {
		y.equal, y.total = map[string]int{}, map[string]int{}
	}
	y.total[kind]++
	if equal {
		y.equal[kind]++
	}
	return equal
}

// report writes the counts, and fails if a smaller part than least is equal.
func (y *tally) report(t *testing.T, least float64) {
	t.Helper()
	equal, all := 0, 0
	for _, kind := range slices.Sorted(maps.Keys(y.total)) {
		t.Logf("%4d of %4d equal: %s", y.equal[kind], y.total[kind], kind)
		equal += y.equal[kind]
		all += y.total[kind]
	}
	t.Logf("%d of %d equal", equal, all)
	if float64(equal) < least*float64(all) {
		t.Errorf("%d of %d are equal, which is less than %.0f %%", equal, all, 100*least)
	}
}
