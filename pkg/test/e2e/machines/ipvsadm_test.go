package machines

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// answers has a program ($1) carry out the lines of /session, from an empty table on. What
// follows "<" is its input.
const answers = `exec 2>&1
for r in master backup; do $1 --stop-daemon $r >/dev/null; done
$1 -C; $1 --set 900 120 300
while IFS= read -r line; do
	case $line in
	*"<"*) echo "${line#*<}" | tr ';' '\n' | $1 ${line%%<*} ;;
	*) $1 $line </dev/null ;;
	esac
	echo "= $?"
done </session
`

// busy gives the kernel's table connections that are over, and clients that persistence keeps.
const busy = `set -e
ip addr add 10.0.0.1/32 dev lo
busybox httpd -p 127.0.0.1:80 -h /
ipvsadm -C
ipvsadm -A -t 10.0.0.1:80 -p
ipvsadm -a -t 10.0.0.1:80 -r 127.0.0.1 -m
for i in 1 2 3; do wget -q -O /dev/null http://10.0.0.1/session; done
`

// TestIPVSAdmAnswers: the text and exit code of each option are those of the known
// ipvsadm, on the same kernel. A line that begins with "~" is one where they differ, for
// the reason above it.
func TestIPVSAdmAnswers(t *testing.T) {
	b, err := os.ReadFile("testdata/ipvsadm.txt")
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for line := range strings.Lines(string(b)) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	s := newSite(t, "public")
	const theirs, ours = "/usr/sbin/ipvsadm", "/lab/bin/ipvsadm"
	s.machine(vm.Spec{Name: "director", Memory: 256, Modules: []string{"ip_vs"}, Loadable: []string{"ip_vs_*"}, Links: []lab.Link{link("eth0", "public", "192.168.71.201/24")},
		Packages: []string{"ipvsadm", "libnl-3-200", "libnl-genl-3-200", "libpopt0"},
		Texts:    map[string]string{"/session": strings.ReplaceAll(strings.Join(lines, "\n"), "~ ", "") + "\n"}})
	if t.Failed() {
		t.FailNow()
	}
	answer := regexp.MustCompile(`(?ms).*?^= \d+\n`)
	session := func(program string) []string {
		r, err := s.machines["director"].Exec(t.Context(), "sh", "-c", answers, "answers", program)
		if err != nil {
			t.Fatal(err)
		}
		out := strings.ReplaceAll(string(r.Stdout), program, "ipvsadm")
		list := answer.FindAllString(out, -1)
		if len(list) != len(lines) {
			t.Fatalf("%d answers to %d lines:\n%s", len(list), len(lines), out)
		}
		return list
	}
	want, got := session(theirs), session(ours)
	for i, line := range lines {
		if same := want[i] == got[i]; same == strings.HasPrefix(line, "~") {
			t.Errorf("ipvsadm %s\n%swant\n%s", line, got[i], want[i])
		}
	}

	s.ok("director", "sh", "-c", busy)
	clock := regexp.MustCompile(`\d\d:\d\d `)
	for _, list := range []string{"-Lnc", "-Lc", "-Ln", "-Ln --stats", "-Ln --rate", "-Ln --persistent-conn", "-Ln --stats --exact"} {
		s.until("the same answer to "+list, func() (bool, string) {
			show := func(program string) string {
				return clock.ReplaceAllString(s.ok("director", append([]string{program}, strings.Fields(list)...)...), "MM:SS ")
			}
			a, b := show(theirs), show(ours)
			return a == b && strings.Contains(a, "127.0.0.1") || strings.Contains(a, "localhost") && a == b, a + b
		})
	}
}
