package ldirectord

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/probe"
)

// verdictCase is a virtual service with one real server on a local port. want has one
// letter for each check in turn: u for up, d for down.
type verdictCase struct {
	name, keys string
	port       int
	want       string
}

func tcpServer(t *testing.T, serve func(net.Conn)) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() { defer c.Close(); serve(c) }()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port
}

// anonymousLDAP grants a bind without a name, and finds the entry "o=x".
func anonymousLDAP(c net.Conn) {
	for b := make([]byte, 512); ; {
		n, err := c.Read(b)
		if err != nil || n < 6 {
			return
		}
		switch id, op := b[4], b[5]; op {
		case 0x60:
			c.Write([]byte{0x30, 12, 2, 1, id, 0x61, 7, 10, 1, 49 * min(b[11], 1), 4, 0, 4, 0})
		case 0x63:
			c.Write([]byte{0x30, 12, 2, 1, id, 0x64, 7, 4, 3, 'o', '=', 'x', 0x30, 0, 0x30, 12, 2, 1, id, 0x65, 7, 10, 1, 0, 4, 0, 4, 0})
		default:
			return
		}
	}
}

func verdictCases(t *testing.T) []verdictCase {
	web := func() int {
		var asked atomic.Int32
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			q := r.URL.Query()
			hops, _ := strconv.Atoi(q.Get("hops"))
			if hops > 0 {
				q.Set("hops", strconv.Itoa(hops-1))
				http.Redirect(w, r, q.Get("via")+"/?"+q.Encode(), http.StatusFound)
				return
			}
			if code, err := strconv.Atoi(q.Get("code")); err == nil && (!q.Has("later") || asked.Add(1) > 1) {
				w.WriteHeader(code)
			}
			io.WriteString(w, strings.ReplaceAll(q.Get("body"), "HOST", r.Host))
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().(*net.TCPAddr).Port
	}
	page := func(name, query, receive, more, want string) verdictCase {
		keys := `service=http;request="/?` + query + `";` + more
		if receive != "" {
			keys += `;receive="` + receive + `"`
		}
		return verdictCase{name, keys, web(), want}
	}
	simple := func(name, answer, receive, want string) verdictCase {
		port := tcpServer(t, func(c net.Conn) { io.Copy(io.Discard, c); io.WriteString(c, answer) })
		return verdictCase{name, `service=simpletcp;request="info\n";receive="` + receive + `"`, port, want}
	}
	script := filepath.Join(t.TempDir(), "check")
	if err := os.WriteFile(script, []byte("#!/bin/sh\ncase $2/$4 in 80/81|0/82) ;; *) exit 1; esac\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return []verdictCase{
		page("plain", "body=OK", "", "", "u"),
		page("error", "code=500", "", "", "d"),
		page("error with the text", "code=503&body=OK", "OK", "", "d"),
		page("no content", "code=204", "", "", "u"),
		page("not modified", "code=304", "", "", "d"),
		page("redirect without a place", "code=302", "", "", "d"),
		page("dollar before a final newline", "body=OK%0A", "^OK$", "", "u"),
		page("dollar before two newlines", "body=OK%0A%0A", "^OK$", "", "d"),
		page("dollar before CRLF", "body=OK%0D%0A", "^OK$", "", "d"),
		page("dollar with a POSIX class", "body=OK%0A", "^[[:upper:]]+$", "", "u"),
		page("dollar or absolute end", "body=OK%0A", `^NO$|^OK\z`, "", "d"),
		page("capital Z", "body=OK%0A", `OK\Z`, "", "u"),
		page("second line", "body=a%0AOK%0A", "^OK$", "", "d"),
		page("other case", "body=ok", "OK", "", "d"),
		page("redirect to a good page", "hops=1&body=OK", "^OK", "", "u"),
		page("redirect to a broken page", "hops=1&code=500", "", "", "d"),
		page("redirect of HEAD", "hops=1&code=500", "", "httpmethod=HEAD", "d"),
		page("redirect to another server", fmt.Sprintf("hops=1&body=OK&via=http://127.0.0.1:%d", web()), "^OK", "", "u"),
		page("redirect drops the virtual host", "hops=1&body=HOST", "^127", `virtualhost="www.example"`, "u"),
		page("seven redirects", "hops=7", "", "", "u"),
		page("eight redirects", "hops=8", "", "", "d"),
		page("combined, always failing", "code=500", "", "checktype=4", "ddddd"),
		page("combined, failing later", "code=500&later", "", "checktype=2", "uuudd"),
		page("combined by one", "code=500&later", "", "checktype=1", "uuddd"),
		simple("simpletcp second line", "a\nrole:master\nb\n", "^role:master$", "u"),
		simple("simpletcp unfinished line", "a\nOK", "^OK", "u"),
		simple("simpletcp across lines", "a\nb\n", `a\sb`, "d"),
		simple("simpletcp wrong", "role:slave\n", "^role:master", "d"),
		{"external with checkport", `checktype=external;checkport=9200;checkcommand="` + script + `"`, 81, "u"},
		{"mark", `protocol=fwm;checktype=external;checkcommand="` + script + `"`, 82, "u"},
		{"ldap login without passwd", `service=ldap;login="cn=a";request="o=x";receive="o=x"`, tcpServer(t, anonymousLDAP), "u"},
		{"ldap wrong passwd", `service=ldap;login="cn=a";passwd="b";request="o=x";receive="o=x"`, tcpServer(t, anonymousLDAP), "d"},
	}
}

// verdictFile is an ldirectord.cf that logs the checks of case i to dir/i.
func verdictFile(cases []verdictCase, dir string) string {
	text := "checkinterval=1\nchecktimeout=10\nnegotiatetimeout=10\n"
	for i, c := range cases {
		virtual, keys := fmt.Sprintf("127.0.1.%d:80", i+1), "protocol=tcp;"+c.keys
		if c.name == "mark" {
			virtual, keys = "7", c.keys
		}
		text += fmt.Sprintf("virtual=%s\n\treal=127.0.0.1:%d masq\n\tmonitorfile=\"%s/%d\"\n", virtual, c.port, dir, i)
		for key := range strings.FieldsFuncSeq(keys, func(r rune) bool { return r == ';' }) {
			text += "\t" + key + "\n"
		}
	}
	return text
}

func TestVerdicts(t *testing.T) {
	cases := verdictCases(t)
	cfg, remarks := Parse("test.cf", verdictFile(cases, t.TempDir()), nil)
	if cfg == nil {
		t.Fatal(remarks)
	}
	for i, c := range cases {
		run, err := probe.New(cfg.Virtuals[i].Reals[0].Check)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for range c.want {
			err = run(t.Context()).Err
			got += map[bool]string{true: "u", false: "d"}[err == nil]
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s (%v)", c.name, got, c.want, err)
		}
	}
}

// TestVerdictsOfTheOriginal holds the same expectations against Debian's ldirectord, in
// namespaces that have only a loopback interface and an ipvsadm that does nothing.
func TestVerdictsOfTheOriginal(t *testing.T) {
	const original, inside = "/usr/sbin/ldirectord", "QUORATE_TEST_INSIDE"
	if os.Getenv(inside) == "" {
		if out, err := exec.Command("unshare", "-rmn", "perl", "-MNet::LDAP", "-MLWP", "-c", original).CombinedOutput(); err != nil {
			t.Skipf("SKIPPED: namespaces and Debian's ldirectord, libwww-perl and libnet-ldap-perl are needed: %v: %s", err, out)
		}
		c := exec.Command("unshare", "-rmn", "sh", "-ec", `ip link set lo up; mount -t tmpfs none /run; mount --bind /bin/true /sbin/ipvsadm; exec "$@"`,
			"sh", os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = []string{inside + "=1", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	cases, dir := verdictCases(t), t.TempDir()
	file := filepath.Join(dir, "test.cf")
	if err := os.WriteFile(file, []byte("supervised=yes\n"+verdictFile(cases, dir)), 0o644); err != nil {
		t.Fatal(err)
	}
	c := exec.Command(original, file, "start")
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { c.Process.Kill(); c.Wait() }()
	end := time.Now().Add(2 * time.Minute)
	for i, tc := range cases {
		for {
			log, _ := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
			got := ""
			for line := range strings.Lines(string(log)) {
				if strings.Contains(line, " [up]") {
					got += "u"
				} else if strings.Contains(line, " [down]") {
					got += "d"
				}
			}
			if len(got) >= len(tc.want) || time.Now().After(end) {
				if !strings.HasPrefix(got, tc.want) {
					t.Errorf("%s: %s, want %s\n%.300s", tc.name, got, tc.want, log)
				}
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
}
