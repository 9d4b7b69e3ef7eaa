package probe

import (
	"bufio"
	"context"
	"crypto/md5"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// ask makes one check.
func ask(t *testing.T, s Spec) Outcome {
	t.Helper()
	if s.Timeout == 0 {
		s.Timeout = time.Minute
	}
	f, err := New(s)
	if err != nil {
		t.Fatal(err)
	}
	return f(t.Context())
}

// verdict compares an outcome: want is a part of the error, "" for a server that works.
func verdict(t *testing.T, s Spec, want string) {
	t.Helper()
	s.Addr = netip.AddrPortFrom(s.Addr.Addr().Unmap(), s.Addr.Port())
	err := ask(t, s).Err
	if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("%s %+v: %v, want %q", s.Kind, s, err, want)
	}
}

// serve answers each connection by a function.
func serve(t *testing.T, f func(c net.Conn)) netip.AddrPort {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() { defer c.Close(); f(c) }()
		}
	}()
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// talk is a protocol of lines: a greeting, then an answer for each line that begins
// with a word.
func talk(greeting string, answers ...string) func(net.Conn) {
	return func(c net.Conn) {
		fmt.Fprint(c, greeting+"\r\n")
		in := bufio.NewScanner(c)
		for in.Scan() {
			for i := 0; i < len(answers); i += 2 {
				if strings.HasPrefix(in.Text(), answers[i]) {
					fmt.Fprint(c, answers[i+1]+"\r\n")
					break
				}
			}
		}
	}
}

func TestHTTP(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/index.html", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "Test Page of %s by %s", r.Host, r.Method)
	})
	mux.HandleFunc("/moved", func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/index.html", http.StatusFound) })
	for kind, start := range map[Kind]func(http.Handler) *httptest.Server{"http": httptest.NewServer, "https": httptest.NewTLSServer} {
		s := start(mux)
		defer s.Close()
		addr := s.Listener.Addr().(*net.TCPAddr).AddrPort()
		spec := Spec{Kind: kind, Addr: addr, Request: "index.html"}
		verdict(t, spec, "")
		if ends := ask(t, spec).CertEnds; ends.IsZero() != (kind == "http") {
			t.Errorf("%s: the certificate ends %s", kind, ends)
		}
		spec.Receive = `Test\s+Page of 127.0.0.1`
		verdict(t, spec, "")
		spec.Host, spec.Receive = "www.x", "of www.x by (?=GET)G" // what RE2 does not know
		verdict(t, spec, "")
		spec.Receive = "nothing like it"
		verdict(t, spec, `"nothing like it" is not in "Test Page of www.x by GET"`)
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/none"}, "GET /none is answered by 404")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/moved"}, "")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/moved", Receive: "Test"}, "")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/moved", Status: "200-299"}, "answered by 302")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/none", Status: "200,400-404", Digest: "595e88012a6521aae3e12cbebe76eb9e"}, "")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/index.html", Digest: "595e88012a6521aae3e12cbebe76eb9e"}, "MD5 sum")
		verdict(t, Spec{Kind: Connect, Addr: addr, And: new(Spec{Kind: kind, Addr: addr, Request: "/none"})}, "answered by 404")
		verdict(t, Spec{Kind: kind, Addr: addr, Request: "/index.html", Method: "HEAD"}, "")
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.RequestURI) }))
	defer proxy.Close()
	verdict(t, Spec{Kind: "http_proxy", Addr: proxy.Listener.Addr().(*net.TCPAddr).AddrPort(), Request: "http://far/x", Receive: "^http://far/x$"}, "")
}

// Each protocol of lines, with a server that works and one that does not.
func TestLineProtocols(t *testing.T) {
	smtp := talk("220-two lines\r\n220 hello", "HELO", "250 you", "QUIT", "221 bye")
	pop := talk("+OK hi", "USER jo", "+OK", "PASS pw", "+OK", "PASS", "-ERR no")
	imap := talk("* OK hi", `a1 LOGIN "jo" "p\"w"`, "* CAPABILITY x\r\na1 OK in", "a1", "a1 NO wrong")
	for _, tc := range []struct {
		spec   Spec
		server func(net.Conn)
		want   string
	}{
		{Spec{Kind: "smtp"}, smtp, ""},
		{Spec{Kind: "submission"}, smtp, ""},
		{Spec{Kind: "smtp"}, talk("421 too busy"), `421 "too busy"`},
		{Spec{Kind: "nntp"}, talk("201 read only"), ""},
		{Spec{Kind: "nntp"}, talk("502 not you"), `502 "not you"`},
		{Spec{Kind: "pop"}, pop, ""},
		{Spec{Kind: "pop", Login: "jo", Password: "pw"}, pop, ""},
		{Spec{Kind: "pop", Login: "jo", Password: "no"}, pop, "PASS: "},
		{Spec{Kind: "imap"}, imap, ""},
		{Spec{Kind: "imap", Login: "jo", Password: `p"w`}, imap, ""},
		{Spec{Kind: "imap", Login: "jo"}, imap, "a1 NO wrong"},
		{Spec{Kind: "imap"}, pop, "not * OK"},
		{Spec{Kind: "simpletcp", Request: `a\nb\n`, Receive: "two"}, talk("hi", "b", "one two three"), ""},
		{Spec{Kind: "simpletcp", Request: `a\n`, Receive: "two", Timeout: 100 * time.Millisecond}, func(net.Conn) { <-t.Context().Done() }, "no answer within 100ms"},
		{Spec{Kind: "oracle"}, func(c net.Conn) {
			_, _ = io.ReadFull(c, make([]byte, 58+29))
			text := "\x00\x00\x00\x00(DESCRIPTION=(TMP=)(VSNNUM=0)(ERR=0)(ALIAS=LISTENER))"
			_, _ = c.Write(append([]byte{0, byte(8 + len(text)), 0, 0, 4, 0, 0, 0}, text...))
		}, ""},
		{Spec{Kind: "oracle"}, talk("+OK who are you"), "listener: "},
		{Spec{Kind: "sip"}, func(c net.Conn) {
			r, err := http.ReadRequest(bufio.NewReader(io.MultiReader(strings.NewReader("OPTIONS / HTTP/1.1\r\nHost: x\r\n"), skipLine(c))))
			if err == nil {
				fmt.Fprintf(c, "SIP/2.0 100 Trying\r\nCall-ID: %[1]s\r\n\r\nSIP/2.0 200 OK\r\nCall-ID: %[1]s\r\n\r\n", r.Header.Get("Call-Id"))
			}
		}, ""},
		{Spec{Kind: Connect}, talk("whatever"), ""},
	} {
		tc.spec.Addr = serve(t, tc.server)
		verdict(t, tc.spec, tc.want)
	}
	l, err := net.Listen("tcp", "127.89.0.2:0") // where nobody else takes the port that is given back
	if err != nil {
		t.Fatal(err)
	}
	gone := l.Addr().(*net.TCPAddr).AddrPort()
	l.Close()
	for kind := range protocols {
		if kind != Ping && kind != External && kind != "dns" && kind != "radius" {
			verdict(t, Spec{Kind: kind, Addr: gone, Login: "a", Database: "b", Request: "c"}, "refused")
		}
	}
}

// skipLine is what follows the first line.
func skipLine(c net.Conn) io.Reader {
	r := bufio.NewReader(c)
	_, _ = r.ReadString('\n')
	return r
}

func TestFTP(t *testing.T) {
	data, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	go func() {
		for {
			c, err := data.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(c, "welcome to the test")
			c.Close()
		}
	}()
	passive := fmt.Sprintf("229 Entering (|||%d|)", data.Addr().(*net.TCPAddr).Port)
	addr := serve(t, talk("220 hi", "USER anonymous", "331 your address", "PASS", "230 in", "TYPE", "200 ok", "EPSV", passive, "RETR welcome.msg", "150 there", "RETR", "550 none", "USER", "530 no"))
	verdict(t, Spec{Kind: "ftp", Addr: addr}, "")
	verdict(t, Spec{Kind: "ftp", Addr: addr, Request: "welcome.msg", Receive: "test"}, "")
	verdict(t, Spec{Kind: "ftp", Addr: addr, Request: "welcome.msg", Receive: "taste"}, `"taste" is not in`)
	verdict(t, Spec{Kind: "ftp", Addr: addr, Request: "other"}, `550 "none"`)
	verdict(t, Spec{Kind: "ftp", Addr: addr, Login: "jo"}, "530 no")
}

// datagrams answers each datagram by a function.
func datagrams(t *testing.T, f func([]byte) []byte) netip.AddrPort {
	t.Helper()
	c, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	go func() {
		b := make([]byte, 4096)
		for {
			n, from, err := c.ReadFrom(b)
			if err != nil {
				return
			}
			if a := f(b[:n]); a != nil {
				_, _ = c.WriteTo(a, from)
			}
		}
	}()
	return c.LocalAddr().(*net.UDPAddr).AddrPort()
}

func TestDNS(t *testing.T) {
	answer := func(q []byte) []byte {
		var m dnsmessage.Message
		if m.Unpack(q) != nil {
			return nil
		}
		m.Response = true
		h := dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}
		switch m.Questions[0].Name.String() {
		case "www.x.":
			m.Answers = []dnsmessage.Resource{{Header: h, Body: &dnsmessage.AResource{A: [4]byte{10, 0, 0, 1}}}, {Header: h, Body: &dnsmessage.AResource{A: [4]byte{10, 0, 0, 2}}}}
		case "1.0.0.10.in-addr.arpa.":
			m.Answers = []dnsmessage.Resource{{Header: h, Body: &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName("www.x.")}}}
		case ".":
		default:
			m.RCode = dnsmessage.RCodeNameError
		}
		b, _ := m.Pack()
		return b
	}
	addr := datagrams(t, answer)
	for _, tc := range []struct{ request, receive, want string }{
		{"www.x", "", ""}, {"www.x", `^10\.0\.0\.2$`, ""}, {"www.x", "10.9", `"10.9" is not in "10.0.0.1 10.0.0.2"`},
		{"10.0.0.1", "www.x", ""}, {"none.x", "", "RCodeNameError"}, {"", "", ""},
	} {
		verdict(t, Spec{Kind: "dns", UDP: true, Addr: addr, Request: tc.request, Receive: tc.receive}, tc.want)
	}
	tcp := serve(t, func(c net.Conn) {
		b := make([]byte, 512)
		n, err := c.Read(b)
		if err == nil {
			a := answer(b[2:n])
			_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(a))), a...))
		}
	})
	verdict(t, Spec{Kind: "dns", Addr: tcp, Request: "www.x"}, "")
	if got := reverseName(netip.MustParseAddr("2001:db8::1")); got != strings.Repeat("1."+strings.Repeat("0.", 23), 1)+"8.b.d.0.1.0.0.2.ip6.arpa" {
		t.Error(got)
	}
}

// The server computes what it gets by itself (RFC 2865, sections 3 and 5.2).
func TestRadius(t *testing.T) {
	secret := "s3cret"
	addr := datagrams(t, func(q []byte) []byte {
		key := md5.Sum(append([]byte(secret), q[4:20]...))
		code := byte(accessReject)
		for a := q[20:]; len(a) > 2; a = a[a[1]:] {
			if a[0] == radiusPassword {
				pw := make([]byte, 16)
				for i := range pw {
					pw[i] = a[2+i] ^ key[i]
				}
				if strings.TrimRight(string(pw), "\x00") == "pw" {
					code = accessAccept
				}
			}
		}
		reply := append([]byte{code, q[1], 0, 20}, q[4:20]...)
		sum := md5.Sum(append(append([]byte{}, reply...), secret...))
		copy(reply[4:], sum[:])
		return reply
	})
	verdict(t, Spec{Kind: "radius", UDP: true, Addr: addr, Login: "jo", Password: "pw", Secret: secret}, "")
	verdict(t, Spec{Kind: "radius", UDP: true, Addr: addr, Login: "jo", Password: "no", Secret: secret}, `user "jo" is rejected`)
	verdict(t, Spec{Kind: "radius", UDP: true, Addr: addr, Login: "jo", Password: "pw", Secret: "other"}, "another secret")
}

// External commands get the four arguments; a Perl script need not be executable.
func TestExternal(t *testing.T) {
	dir := t.TempDir()
	script := func(name, text string, mode os.FileMode) string {
		f := filepath.Join(dir, name)
		if err := os.WriteFile(f, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		return f
	}
	args := [4]string{"10.0.0.9", "80", "10.0.0.1", "8080"}
	sh := script("a", "#!/bin/sh\necho \"$*\"\n[ \"$*\" = '10.0.0.9 80 10.0.0.1 8080' ]\n", 0o755)
	verdict(t, Spec{Kind: External, Command: sh, Args: args}, "")
	args[3] = "81"
	verdict(t, Spec{Kind: External, Command: sh, Args: args}, `exit status 1: "10.0.0.9 80 10.0.0.1 81\n"`)
	verdict(t, Spec{Kind: External, Command: script("b", "exit($ARGV[1] == 80 ? 0 : 1);", 0o644), Args: args}, "")
	verdict(t, Spec{Kind: External, Command: script("c", "#!/bin/sh\nexec sleep 100\n", 0o755), Args: args, Timeout: 50 * time.Millisecond}, "no answer within 50ms")
}

// A connect never brings back a server that has failed the full check.
func TestEvery(t *testing.T) {
	f, err := New(Spec{Kind: "smtp", Addr: serve(t, talk("500 no")), Every: 4, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for range 9 {
		if f(context.Background()).Err != nil {
			got += "x"
		} else {
			got += "."
		}
	}
	if got != "xxxxxxxxx" {
		t.Error(got)
	}
}
