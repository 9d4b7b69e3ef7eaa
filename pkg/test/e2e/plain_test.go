package e2e

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// TestForeignTextIsPlain has an agent, a real server and a peer say things that a terminal
// would obey, and reads every log and status.
func TestForeignTextIsPlain(t *testing.T) {
	t.Parallel()
	const hostile = `\033[2J\007\177\302\233\233\342\200\256`
	a, b := directors[0], directors[1]
	c := newCalmCluster(t, func(c *cluster, name string) {
		c.talker(name, `printf 'ocf-exit-reason:AGENT`+hostile+`\rforged\n' >&2; exit 1`)
	})
	const server = `use IO::Socket::INET; $SIG{PIPE} = "IGNORE"; my $l = IO::Socket::INET->new(LocalPort => 80, Listen => 20) or die;
while (my $c = $l->accept) { sysread $c, my $b, 4096; print $c "HTTP/1.0 500 SERVER` + hostile + `x\r\n\r\n" }`
	if _, err := c.nodes["litrout71"].Start("/usr/bin/perl", "-e", server); err != nil {
		t.Fatal(err)
	}
	c.ok(a, "quorate", "resource", "add", "db", "ocf:test:talks", "--force", "--no-wait")
	c.ok(a, "quorate", "lvs", "add", "web", "192.168.71.205:80", "--real", "192.168.71.1", "--check", "http:/", "--force", "--no-wait")
	const value = "PEER\u009b\u202e\nforged"
	c.ok(b, "attrd_updater", "-n", "note", "-U", value)

	harmful := func(r rune) bool {
		return unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r)
	}
	for what, says := range map[string]string{
		"crm_mon -1 -A": "PEER", "crm_mon -1 -f": "AGENT", "quorate status --all": "SERVER", "quorate doctor": "AGENT",
		"quorate lvs status": "SERVER", "quorate events": "AGENT", "quorate why db": "db", "crm_simulate -L": "db",
		"crm_resource -r db --force-start --force": "AGENT", "cat /var/log/ldirectord.log": "SERVER",
		"cat /var/log/ha-log": "AGENT", "cat /var/lib/heartbeat/events.jsonl": "AGENT", "the daemon's output": "AGENT",
	} {
		var out string
		c.until(says+" in "+what, func() (bool, string) {
			if out = c.log(a); what != "the daemon's output" {
				out = c.printed(a, what)
			}
			return strings.Contains(out, says), out
		})
		for line := range strings.Lines(out) {
			if !utf8.ValidString(line) || strings.ContainsFunc(line, harmful) || strings.HasPrefix(line, "forged") {
				t.Errorf("%s: %q", what, line)
			}
		}
	}
	c.want(a, 0, value+"\n", "crm_attribute", "-N", b, "-l", "reboot", "-n", "note", "-G", "-q")
}
