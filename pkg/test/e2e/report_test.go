package e2e

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/test/lab"
)

// oldLog is a log that was put aside; the daemon writes to the one before it.
const oldLog = "/var/log/ha-log.1"

// TestReport: crm_report gets the parts of all nodes over the links of the cluster, where
// there is no ssh.
func TestReport(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	from := time.Now().Add(-time.Hour).Truncate(time.Second)
	at := from.Add(time.Minute).Format("2006/01/02_15:04:05")
	for _, n := range c.members() {
		c.write(n, "/etc/ha.d/ha.cf", hacf+"logfile /var/log/ha-log\napiauth cib uid=daemon\n", 0o600)
		c.write(n, oldLog, "lrmd[1]: "+from.Add(-time.Minute).Format("2006/01/02_15:04:05")+" info: too early\n"+
			"lrmd[1]: "+at+" ERROR: this is "+n+" with password=topsecret1\n", 0o600)
		c.write(n, "/var/log/other", at+" info: another log of "+n+"\n", 0o600)
		c.write(n, "/etc/ha.d/private", "x: "+at+" topsecret2\n", 0o600)
		for _, link := range []string{"/var/log/elsewhere", "/var/log/other.1"} {
			if err := os.Symlink("/etc/ha.d/private", c.nodes[n].Disk(link)); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.form()
	c.ok("litsha21", "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="p" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="i"><nvpair id="i-p" name="passwd" value="topsecret3"/></instance_attributes></primitive>`)
	// report calls the command where no ssh is found, and returns the files it has made.
	report := func(c *cluster, node, name string, more ...string) (result, map[string]string) {
		c.t.Helper()
		dest := "/var/lib/" + name
		r := c.runWithin(5*patience, node, append([]string{"env", "PATH=/lab/bin", "/lab/bin/crm_report", "-d", "-f", fmt.Sprintf("@%d", from.Unix()), dest}, more...)...)
		files := map[string]string{}
		root := c.nodes[node].Disk(dest)
		if err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			files[strings.TrimPrefix(path, root+"/")] = string(text)
			return err
		}); err != nil {
			c.t.Fatalf("%v%v", r, err)
		}
		return r, files
	}
	c.sub("all nodes", func(t *testing.T, c *cluster) {
		r, files := report(c, "litsha21", "all", "-l", "/var/log/other", "-l", "/etc/ha.d/private", "-l", "/var/log/../../etc/ha.d/private", "-l", "/var/log/elsewhere")
		if r.code != exitcode.Disconnect || strings.Count(r.err, "is not complete in the report: over the links of the cluster: /etc/ha.d/private is not below /var/log") != 2 {
			t.Errorf("logs that only ssh would bring are missing: %v", r)
		}
		for _, n := range directors {
			for file, want := range map[string]string{
				"ha.cf": "logfile /var/log/ha-log", "cib.xml": `name="passwd" value="****"`, "cib-history.txt": "client=", "members.txt": "litsha21 litsha22 litsha23",
				"crm_mon.txt": "* Node litsha23: online", "status.json": `"node": "` + n + `"`, "RUNNING": "", "sysinfo.txt": "Node: " + n,
				"logs/1-ha-log": "this is " + n + " with password=****\n", "ha-log.txt": "another log of " + n,
			} {
				if n == "litsha21" { // it has the file that the others keep to themselves
					file = strings.Replace(file, "logs/1", "logs/4", 1)
				}
				if text, ok := files[n+"/"+file]; !ok || !strings.Contains(text, want) {
					t.Errorf("%s of %s: there is %v, without %q:\n%.2000s", file, n, ok, want, text)
				}
			}
			if n != "litsha21" && strings.Count(files[n+"/notes.txt"], "is not below /var/log") != 3 {
				t.Errorf("%s does not say what it keeps to itself:\n%s", n, files[n+"/notes.txt"])
			}
			if !strings.Contains(files["description.txt"], n+": ") {
				t.Errorf("description.txt does not name %s:\n%s", n, files["description.txt"])
			}
		}
		for name, text := range files {
			if strings.Contains(text, "topsecret") && (!strings.HasPrefix(name, "litsha21/") || strings.Contains(text, "topsecret1") || strings.Contains(text, "topsecret3")) || strings.Contains(text, "too early") {
				t.Errorf("%s holds what it must not", name)
			}
		}
	})
	c.sub("an account that was let in for less", func(t *testing.T, c *cluster) {
		if err := os.Chmod(c.nodes["litsha21"].Disk("/var/lib"), 0o777); err != nil {
			t.Fatal(err)
		}
		r := c.sh("litsha21", fmt.Sprintf("PATH=/lab/bin /usr/bin/setpriv --reuid=1 --regid=1 --clear-groups /lab/bin/crm_report -d -f @%d /var/lib/stranger", from.Unix()))
		if r.code != exitcode.Disconnect || strings.Count(r.err, "permission denied: daemon may not do this, only root and hacluster may") != 2 {
			t.Error(r)
		}
	})
	c.sub("a long log", func(t *testing.T, c *cluster) {
		parts, size := 2, 50<<20
		if os.Getenv(raced) != "" {
			size /= 10 // the race detector makes ten of each second
		}
		want := 0
		for i := range parts {
			want += fill(t, c.nodes["litsha22"].Disk(fmt.Sprintf("/var/log/ha-log.%d", i+2)), at, size)
		}
		// memory is the largest that the daemon has been, in bytes.
		memory := func(n string) int {
			kb, err := strconv.Atoi(strings.TrimSpace(c.sh(n, "sed -n 's/^VmHWM:\\(.*\\) kB/\\1/p' /proc/$(tr -d ' ' </var/run/heartbeat.pid)/status").out))
			if err != nil {
				t.Fatal(err)
			}
			return kb << 10
		}
		before := map[string]int{"litsha21": memory("litsha21"), "litsha22": memory("litsha22")}
		view := func() string { return strings.Join(matching(c.ok("litsha23", "crm_mon", "-1"), "sees view"), "") }
		was := view()
		r, files := report(c, "litsha21", "long")
		if r.code != 0 {
			t.Fatal(r)
		}
		if got := strings.Count(files["litsha22/ha-log.txt"], "a line that fills\n"); got != want {
			t.Errorf("%d lines of %d came", got, want)
		}
		for n, was := range before {
			is := memory(n)
			t.Logf("%s: the daemon had %d MB at most before and %d MB since; %s", n, was>>20, is>>20,
				strings.Join(matching(c.ok(n, "quorate", "links"), "Own heartbeats"), ""))
			if is-was > 32<<20 {
				t.Errorf("the daemon of %s grew", n)
			}
		}
		if is := view(); is != was || was == "" {
			t.Errorf("the members changed meanwhile: %s%s", was, is)
		}
	})
	c.sub("the end of who reads, and of who sends", func(t *testing.T, c *cluster) {
		// begin waits until a part of the long log has come.
		begin := func(dest string) *lab.Process {
			p, err := c.nodes["litsha21"].Start("/lab/bin/crm_report", "-d", "-e", "no-such-shell", "-f", fmt.Sprintf("@%d", from.Unix()), dest)
			if err != nil {
				t.Fatal(err)
			}
			c.until("some of the log of litsha22", func() (bool, string) {
				list, err := filepath.Glob(c.nodes["litsha21"].Disk("/var/lib/.crm_report-*/.litsha22/ha-log.txt"))
				if err != nil || len(list) != 1 {
					return false, fmt.Sprint(list, err)
				}
				st, err := os.Stat(list[0])
				return err == nil && st.Size() > 1<<20, fmt.Sprint(st, err)
			})
			return p
		}
		ended := func() {
			c.until("the end of what gathered on litsha22", func() (bool, string) {
				r := c.run("litsha22", "pgrep", "-f", "[f]or-member")
				return r.code == 1, r.String()
			})
		}
		p := begin("/var/lib/killed")
		if err := p.Signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		ended()
		left, err := filepath.Glob(c.nodes["litsha21"].Disk("/var/lib/.crm_report-*"))
		if err != nil || len(left) != 1 || os.RemoveAll(left[0]) != nil {
			t.Fatal(left, err)
		}
		p = begin("/var/lib/broken")
		c.kill("litsha22")
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		if code, err := p.Wait(ctx); err != nil || code != exitcode.Disconnect {
			t.Errorf("exit code %d, %v", code, err)
		}
		ended()
		text, err := os.ReadFile(c.nodes["litsha21"].Disk("/var/lib/broken/description.txt"))
		if want := "litsha22: not complete in the report: with no-such-shell: no-such-shell is not installed on this node; over the links of the cluster: litsha22 left the partition before it answered\n"; err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%v, %q is not in\n%s", err, want, text)
		}
		if st, err := os.Stat(c.nodes["litsha21"].Disk("/var/lib/broken/litsha22/ha-log.txt")); err != nil || st.Size() < 1<<20 {
			t.Errorf("what came of the log is lost: %v, %v", st, err)
		}
	})
	c.sub("one node is down, one is cut off", func(t *testing.T, c *cluster) {
		if err := c.nodes["litsha23"].Cut(); err != nil {
			t.Fatal(err)
		}
		c.says("litsha21", []string{"crm_mon", "-1"}, "Online: [ litsha21 ]")
		r, files := report(c, "litsha21", "alone")
		lines := strings.Split(strings.TrimSpace(r.err), "\n")
		if r.code != exitcode.Disconnect || len(lines) != 2 || !strings.Contains(r.out, "Collected results are available in /var/lib/alone\n") {
			t.Errorf("two nodes are missing: %v", r)
		}
		for i, n := range []string{"litsha22", "litsha23"} {
			sentence := "ode " + n + " is missing in the report: over the links of the cluster: " + n + " is not a member of this partition"
			if i < len(lines) && (!strings.Contains(lines[i], sentence) || !strings.HasSuffix(lines[i], "; with ssh: ssh is not installed on this node")) {
				t.Errorf("%s is named by %q", n, lines[i])
			}
			if !strings.Contains(files["analysis.txt"], sentence) || !strings.Contains(files[n+"/UNREACHABLE"], sentence[4:]) || files[n+"/notes.txt"] != "" {
				t.Errorf("the report does not say that %s is missing:\n%s%s", n, files["analysis.txt"], files[n+"/UNREACHABLE"])
			}
		}
		if files["litsha21/cib.xml"] == "" {
			t.Error("the own part is missing")
		}
	})
}

// fill makes a log whose lines can hardly be compressed, and returns how many it has.
func fill(t *testing.T, path, at string, size int) (lines int) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	w := bufio.NewWriter(f)
	for size > 0 {
		n, err := fmt.Fprintf(w, "lrmd[1]: %s info: %s%s%s%s%s%s a line that fills\n", at, rand.Text(), rand.Text(), rand.Text(), rand.Text(), rand.Text(), rand.Text())
		if err != nil {
			t.Fatal(err)
		}
		size -= n
		lines++
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return lines
}
