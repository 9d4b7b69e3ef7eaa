package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// newCalmCluster is a running cluster without fencing, whose timers bear a busy machine.
// prepare runs on each node before its daemon starts.
func newCalmCluster(t *testing.T, prepare func(c *cluster, name string)) *cluster {
	c := newCluster(t)
	for _, name := range directors {
		c.write(name, "/etc/ha.d/ha.cf", withDeadtime(trioHacf, noLossDeadtime)+"logfile /var/log/ha-log\n", 0o600)
		prepare(c, name)
	}
	c.form()
	c.ok(directors[0], "cibadmin", "-M", "-c", "-o", "crm_config", "-X", options)
	return c
}

// talker installs the agent ocf:test:talks, which has metadata and starts by a script.
func (c *cluster) talker(name, start string) {
	c.agents(name, map[string]string{"talks": start})
	c.ok(name, "sed", "-i", `s|meta-data) exit 3|meta-data) echo '<resource-agent name="talks"><parameters/></resource-agent>'; exit 0|`, "/usr/lib/ocf/resource.d/test/talks")
}

// printed returns all that a line of the shell prints.
func (c *cluster) printed(name, line string) string {
	r := c.runWithin(3*patience, name, "sh", "-c", line)
	return r.out + r.err
}

// report is a command line that prints all files of a report.
func report() string {
	return "crm_report --from '" + time.Now().Add(-48*time.Hour).Format(time.DateTime) + "' --as-directory /var/lib/report; " +
		`find /var/lib/report -type f \( -name '*.bz2' -exec bzcat {} + -o -exec cat {} + \)`
}

// TestSecretNamesInEveryOutput gives the same parameters to all that prints any.
func TestSecretNamesInEveryOutput(t *testing.T) {
	t.Parallel()
	names := strings.Fields("password passwd PassPhrase pass pwd db_pw secret auth_token api_key keydata private community credentials hexadecimal_kg")
	params := func(round string) string {
		list := fmt.Sprintf("open=visible-%[1]s options=ro,password=hush-%[1]s-inside url=db://joe:hush-%[1]s-url@host", round)
		for i, name := range names {
			list += fmt.Sprintf(" %s=hush-%s-%d", name, round, i)
		}
		return list
	}
	a := directors[0]
	c := newCalmCluster(t, func(c *cluster, name string) {
		c.talker(name, `echo "ocf-exit-reason:"$(env | grep -v _CRM_ | sed -n 's/^OCF_RESKEY_[^=]*=//p' | sort -r) >&2; exit 1`)
	})
	masks := func(what, out string) {
		t.Helper()
		if i := strings.Index(out, "hush"); i >= 0 {
			t.Errorf("%s shows a secret: %s", what, out[max(0, i-200):min(len(out), i+50)])
		} else if !strings.Contains(out, "visible-") {
			t.Errorf("%s shows no parameter: %.2000s", what, out)
		}
	}
	const set = "quorate resource set db --force --no-wait "
	c.ok(a, "sh", "-ec", "quorate backup /var/lib/empty.tar.gz; quorate resource add db ocf:test:talks --force --no-wait "+params("one"))
	c.says(a, []string{"crm_mon", "-1"}, "visible-one")
	version := strings.Fields(c.ok(a, "quorate", "cib", "log", "-n", "1"))[0]
	c.ok(a, "sh", "-ec", "quorate backup /var/lib/one.tar.gz; cibadmin -Q >/var/lib/one.xml")
	for _, line := range []string{
		"crm_mon -1", "quorate status --all", "quorate resource show db", "quorate resource show db --json",
		set + "--dry-run " + params("two"),
		set + params("two") + "; quorate cib diff " + version,
		"quorate cib plan /var/lib/one.xml",
		"quorate restore --dry-run /var/lib/one.tar.gz", "quorate restore --dry-run /var/lib/empty.tar.gz",
		"quorate cib rollback " + version,
		report(),
	} {
		masks(line, c.printed(a, line))
	}
	c.says(a, []string{"quorate", "events"}, "visible-")
	masks("events", c.printed(a, "quorate events; quorate cib log"))
	masks("the logs", c.log(directors[0])+c.log(directors[1])+c.log(directors[2]))
	c.says(a, []string{"cibadmin", "-Q"}, `name="password" value="hush-one-0"`)
	c.says(a, []string{"sh", "-c", set + "password=other; quorate cib diff " + version}, "~ the hidden value: password of db")
}

// TestSecretReachesAnOCFAgent: in its environment only, and root sees its output as it is.
func TestSecretReachesAnOCFAgent(t *testing.T) {
	t.Parallel()
	a := directors[0]
	c := newCalmCluster(t, func(c *cluster, name string) {
		c.talker(name, `echo "arguments: $*; word: $OCF_RESKEY_word" >&2; exit 1`)
	})
	c.ok(a, "sh", "-ec", "echo hush | cibsecret -C set db word; quorate resource add db ocf:test:talks word=lrm:// --force --no-wait")
	c.says(a, []string{"crm_mon", "-1"}, "arguments: start; word: ...")
	c.says(a, []string{"sh", "-c", "crm_resource -r db --force-start --force 2>&1"}, "arguments: start; word: hush")
	for _, name := range directors {
		c.want(name, 0, "600\n", "stat", "-c", "%a", "/var/lib/heartbeat/secrets.json")
	}
}

// TestMissedSecret: a member that lacks a change is reported everywhere until it has caught up by itself.
func TestMissedSecret(t *testing.T) {
	t.Parallel()
	const state = "/var/lib/heartbeat"
	a, b, behind := directors[0], directors[1], directors[2]
	c := newCalmCluster(t, func(c *cluster, name string) {
		c.ok(name, "sh", "-ec", "mkdir -p "+state+"; mount -t tmpfs -o size=12m tmpfs "+state)
	})
	c.ok(a, "cibsecret", "-C", "set", "db", "word", "old")
	c.ok(behind, "sh", "-ec", "cp -p "+state+"/secrets.json /run/old.json; cp -p /etc/ha.d/authkeys /run")
	for _, fault := range []struct{ name, plant, undo string }{
		{"full disk", "cat /dev/zero >" + state + "/filler; true", "rm " + state + "/filler"},
		{"other key", "printf 'auth 1\\n1 sha1 other\\n' >/etc/ha.d/authkeys", "cp /run/authkeys /etc/ha.d"},
	} {
		c.sub(fault.name, func(_ *testing.T, c *cluster) {
			c.ok(behind, "sh", "-c", fault.plant)
			c.refuses(a, behind, "cibsecret", "-C", "set", "db", "word", fault.name)
			for _, name := range directors {
				c.says(name, []string{"quorate", "status", "--all"}, "DEGRADED", behind+" has not taken the newest secrets")
			}
			c.doctorNames(b, "problem", behind+" has not taken the newest secrets")
			c.ok(behind, "sh", "-c", fault.undo)
			c.becomes(behind, 0, fault.name+"\n", "cibsecret", "-C", "get", "db", "word")
			c.until("no finding about secrets", func() (bool, string) {
				out := c.printed(b, "quorate status --all")
				return strings.Contains(out, "Nodes:") && !strings.Contains(out, "secrets"), out
			})
		})
	}
	for _, loss := range []string{"rm", "echo junk >", "cp /run/old.json"} {
		c.ok(behind, "sh", "-c", loss+" "+state+"/secrets.json")
		c.becomes(behind, 0, "other key\n", "cibsecret", "-C", "get", "db", "word")
	}
}

// popServer takes the password in /run/password. It repeats a wrong one.
const popServer = `use IO::Socket::INET; $SIG{PIPE} = "IGNORE";
my $l = IO::Socket::INET->new(LocalPort => 110, Listen => 20, ReuseAddr => 1) or die;
while (my $c = $l->accept) {
	print $c "+OK\r\n";
	while (<$c>) {
		open my $f, "<", "/run/password"; my $right = <$f>;
		print $c /^PASS (\S+)/ && $1 ne $right ? "-ERR not $1\r\n" : "+OK\r\n";
	}
}`

// TestSecretCheckPassword follows the password of a health check from cibsecret to the real server.
func TestSecretCheckPassword(t *testing.T) {
	t.Parallel()
	const server, name = "litrout71", "lvs.mail.password"
	a := directors[0]
	c := newCalmCluster(t, func(*cluster, string) {})
	accept := func(password string) { c.ok(server, "sh", "-c", "printf "+password+" >/run/password") }
	shows := func(text string) {
		t.Helper()
		c.says(a, []string{"quorate", "status", "--all"}, "192.168.71.1:110: "+text)
	}
	const everywhere = " [ litsha21 litsha22 litsha23 ]"
	accept("hush-one")
	if _, err := c.nodes[server].Start("/usr/bin/perl", "-e", popServer); err != nil {
		t.Fatal(err)
	}
	add := []string{"quorate", "lvs", "add", "mail", "192.168.71.205:110", "--real", "192.168.71.1", "--check", "pop login=joe", "--interval", "300ms", "--password", "lrm://", "--no-wait"}
	c.refuses(a, "cibsecret set lvs-director "+name, add...)
	c.ok(a, append(add, "--force")...)
	shows("down" + everywhere)
	c.says(a, []string{"quorate", "lvs", "status"}, name+" of lvs-director is not stored")
	c.ok(a, "sh", "-c", "echo hush-one | cibsecret set lvs-director "+name)
	shows("up" + everywhere)
	accept("hush-two")
	c.says(a, []string{"quorate", "lvs", "status"}, "-ERR not ...")
	c.ok(a, "sh", "-c", "echo hush-two | cibsecret set lvs-director "+name)
	shows("up" + everywhere)

	c.says(a, []string{"quorate", "lvs", "show"}, "--password lrm://")
	if strings.Contains(c.printed(a, report()), "hush") {
		t.Error("the report has the password")
	}
	for _, node := range directors {
		c.want(node, 0, "/var/lib/heartbeat/secrets.json\n", "sh", "-c", "grep -rls -D skip hush- /var/lib /var/log /run; true")
	}

	c.refuses(a, "lvs.SERVICE.password", "cibsecret", "stash", "lvs-director", "lvs.mail.address")
	c.ok(a, "cibsecret", "unstash", "lvs-director", name)
	c.says(a, []string{"cibadmin", "-Q"}, `name="`+name+`" value="hush-two"`)
	c.says(a, []string{"quorate", "lvs", "show"}, "--password '****'")
	c.ok(a, "cibsecret", "stash", "lvs-director", name)
	c.says(a, []string{"cibadmin", "-Q"}, `name="`+name+`" value="lrm://"`)
	shows("up" + everywhere)
}
