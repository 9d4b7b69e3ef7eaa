package complaint

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// In these outputs, ">" marks the lines that are to be quoted.
var outputs = map[string]string{
	"nothing":    "\n \n",
	"plain text": "Starting\n>port 80 is taken\n\n",
	"only usage": ">Usage: web {start|stop}",
	"fence agent": `/usr/sbin/fence_ipmilan:5: DeprecationWarning: 'pipes' is deprecated
WARNING:root:Parse error: Ignoring unknown option 'foo=1'
ERROR:root:Ipmitool not found or not accessible

>ERROR: Ipmitool not found or not accessible

ERROR:root:Please use '-h' for usage
2026-12-26 12:46:23,005 ERROR: Please use '-h' for usage`,
	"fence agent without a login": ">ERROR: Failed: You have to set login name\nERROR: Please use '-h' for usage",
	"stack trace": `Traceback (most recent call last):
  File "/usr/sbin/fence_apc", line 263, in <module>
    raise Error('not found')
>KeyError: 'ip'`,
	"nginx -t": `>nginx: [emerg] unknown directive "serverr" in /etc/nginx/nginx.conf:1
nginx: configuration file /etc/nginx/nginx.conf test failed`,
	"nginx": `>nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)
nginx: [emerg] still could not bind()`,
	"haproxy -c": `[NOTICE]   (7) : haproxy version is 2.6.12
>[ALERT]    (7) : config : parsing [/etc/haproxy/haproxy.cfg:3] : 'bind' expects an address.
[ALERT]    (7) : config : Error(s) found in configuration file : /etc/haproxy/haproxy.cfg
[ALERT]    (7) : config : Fatal errors found in configuration.`,
	"apache": `>AH00526: Syntax error on line 1 of /etc/apache2/apache2.conf:
>Invalid command 'Foo', perhaps misspelled
Action 'configtest' failed.
The Apache error log may have more information.`,
	"init script": "Starting web:\n>/etc/init.d/web: 12: /usr/sbin/web: Permission denied\nERROR: could not start web\n failed!",
	"mount":       ">mount: /srv: special device /dev/sdb1 does not exist.\n       dmesg(1) may have more information after failed mount system call.",
}

func TestLineQuotesTheCause(t *testing.T) {
	for name, marked := range outputs {
		var output, want []string
		for line := range strings.SplitSeq(marked, "\n") {
			line, quoted := strings.CutPrefix(line, ">")
			if output = append(output, line); quoted {
				want = append(want, strings.Fields(line)...)
			}
		}
		if got := Line(strings.Join(output, "\n")); got != strings.Join(want, " ") {
			t.Errorf("%s: got %q, want %q", name, got, strings.Join(want, " "))
		}
	}
}

func TestLongLineKeepsBothEnds(t *testing.T) {
	got := Line("cannot open /" + strings.Repeat("ä", 500) + ": Permission denied")
	if !strings.HasPrefix(got, "cannot open") || !strings.HasSuffix(got, "Permission denied") || len(got) > limit+len("…") {
		t.Errorf("got %q", got)
	}
}

func FuzzLine(f *testing.F) {
	for _, output := range outputs {
		f.Add(output)
	}
	f.Fuzz(func(t *testing.T, output string) {
		if got := Line(output); len(got) > limit+len("…") || strings.Contains(got, "\n") || !utf8.ValidString(got) {
			t.Errorf("got %q", got)
		}
	})
}
