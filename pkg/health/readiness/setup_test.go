package readiness

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/finding"
)

// checkOn returns a check of an OCF agent on a node of the cluster n1, n2.
func checkOn(address, agent string, params map[string]string, others ...*resource) *check {
	op := lrmcore.Op{Class: "ocf", Type: agent, Params: params}
	return &check{resource: &resource{id: "r", op: op}, real: op, revealed: params, Checked: Checked{Setup: &finding.Setup{}}, round: &round{Round: Round{DigestKey: []byte("key"), Addresses: []string{"10.0.0.1", "10.0.0.2"}},
		plan: &plan{resources: others, nodes: map[string]bool{"n1": true, "n2": true}},
		host: &host{links: []*link{{addresses: []netip.Prefix{netip.MustParsePrefix(address + "/24")}}}}}}
}

func TestDigests(t *testing.T) {
	const backends = "\nserver n1 10.0.0.1:80\nserver n2 10.0.0.2:80\n"
	for _, c := range []struct {
		one, two string
		alike    bool
	}{
		{"a  b # why\n\n", "# other\n\ta b", true},
		{"bind 10.0.0.1:80" + backends, "bind 10.0.0.2:80" + backends, true},
		{"ME=10.0.0.1 n1.example.org n1-bin", "ME=10.0.0.2 N2.example.org n2-bin", true},
		{"port=1\nserver_id = 1", "port=1\nserver-id=2\nread_only\nprimary_conninfo = 'x'", true},
		{"PEER=10.0.0.2", "PEER=10.0.0.1", true},
		{"host replication r 10.9.0.2/32 md5", "host replication r 10.9.0.1/32 md5", true},
		{"listen 80;", "listen 81;", false},
		{"password a#b", "password a#c", false},
		{backends, backends + "server c 10.0.0.11:80", false},
		{"server x 10.0.0.11", "server x 10.0.0.21", false},
		{"local all all peer\nhost replication replicator samenet md5", "local all all peer", false},
	} {
		one, two := checkOn("10.0.0.1", "", nil).digests(c.one), checkOn("10.0.0.2", "", nil).digests(c.two)
		if alike := slices.ContainsFunc(one, func(d string) bool { return slices.Contains(two, d) }); alike != c.alike {
			t.Errorf("%q and %q: alike is %v", c.one, c.two, alike)
		}
	}
	other := checkOn("10.0.0.1", "", nil)
	if other.DigestKey = []byte("other"); slices.Equal(other.digests("a"), checkOn("10.0.0.1", "", nil).digests("a")) {
		t.Error("the digest does not depend on the key")
	}
}

func TestComparedFiles(t *testing.T) {
	_, _, dir := scene{files: map[string]string{"conf": "include on/*;\ninclude DIR/disk/more;", "site": "listen 80;", "on/site": "->../site", "on/.site.swp": "x",
		"on/empty": "# nothing", "on/n1.conf": "x", "on/linked": "->DIR/disk/more", "disk/more": "include DIR/behind;", "behind": "x"}}.build(t)
	c := checkOn("10.0.0.1", "nginx", nil, &resource{directory: dir + "/disk", provides: true})
	c.digestFiles(&service{config: dir + "/conf"}, "nginx")
	if got := slices.Sorted(maps.Keys(c.Setup.Files)); !slices.Equal(got, []string{dir + "/conf", dir + "/on/site"}) || c.Setup.Basis == "" {
		t.Errorf("got %v", c.Setup)
	}
}

func TestAlterSystemIsCompared(t *testing.T) {
	digest := func(text string) string {
		_, _, dir := scene{files: map[string]string{"postgresql.conf": "port = 5432", alteredFile: "# Do not edit\n" + text}}.build(t)
		c := checkOn("10.0.0.1", "pgsqlms", map[string]string{"pgdata": dir})
		c.digestFiles(&service{}, "pgsql")
		return fmt.Sprint(c.Setup.Files[dir+"/"+alteredFile], c.Setup.Settings)
	}
	const ssl, memory = "ssl = 'on'\n", "work_mem = '8MB'\n"
	if digest(ssl) == digest("") {
		t.Error("a setting on one node makes no difference")
	}
	if digest(ssl+memory) != digest(memory+"primary_conninfo = 'host=x'\n"+ssl) {
		t.Error("the order or a setting for replication makes a difference")
	}
}

func TestUntested(t *testing.T) {
	files := map[string]string{}
	for _, name := range []string{"a", "b"} {
		public, key, _ := ed25519.GenerateKey(nil)
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, key)
		if err != nil {
			t.Fatal(err)
		}
		private, _ := x509.MarshalPKCS8PrivateKey(key)
		files[name+".crt"], files[name+".key"] = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	}
	site := func(cert, key string) string {
		return "<IfModule mod_ssl.c>\n<VirtualHost *:443>\nSSLCertificateFile DIR/" + cert + ".crt\nSSLCertificateKeyFile DIR/" + key + ".key\n</VirtualHost>\n</IfModule>\n"
	}
	const tls = "LoadModule ssl_module x\n"
	for _, x := range []struct{ agent, config, says string }{
		{"apache", tls + site("a", "a") + site("b", "b") + "Listen 127.0.0.1:8080", ""},
		{"apache", tls + site("a", "b") + site("b", "a"), "b.key does not match"},
		{"apache", site("a", "b"), ""},
		{"apache", "Listen 8081", "port 8080"},
		{"apache", "Listen 8081\nListen ${PORT}", ""},
		{"apache", "CustomLog DIR/gone/log combined", "gone does not exist"},
		{"haproxy", "global\n chroot DIR\n stats socket DIR/socket\n user root\nuserlist u\n user nobody-here password x", ""},
		{"haproxy", "global\n chroot DIR/gone", "chroot"},
		{"haproxy", "global\n stats socket DIR/gone/socket mode 660", "stats socket"},
		{"haproxy", "global\n group nobody-here", "group nobody-here"},
	} {
		files["conf"] = x.config
		_, _, dir := scene{files: files}.build(t)
		c := checkOn("10.0.0.1", x.agent, map[string]string{"statusurl": "http://localhost:8080/status"})
		c.ctx = t.Context()
		c.needUntested(&service{config: dir + "/conf"})
		if got := slices.Concat(c.Obstacles, c.doubts); (len(got) == 0) != (x.says == "") || len(got) > 0 && !strings.Contains(got[0].Text, x.says) {
			t.Errorf("%q: got %v", x.config, got)
		}
	}
}

func TestApacheMonitorAsksAnotherServer(t *testing.T) {
	for _, x := range []struct {
		main, ports string
		found       int
	}{{"Include ports.conf", "Listen 8080", 1}, {"Include ports.conf", "Listen 80", 0}, {"ServerRoot DIR\nInclude ports.conf", "Listen 8080", 0}, {"Listen 8080", "", 0}} {
		_, _, dir := scene{files: map[string]string{"conf": x.main, "ports.conf": x.ports}}.build(t)
		c := checkOn("10.0.0.1", "apache", nil)
		c.ctx, c.script, c.here = t.Context(), "/dev/null", true
		if c.needUntested(&service{config: dir + "/conf"}); len(c.Found) != x.found {
			t.Errorf("%+v: got %v", x, c.Found)
		}
	}
}

func FuzzSetup(f *testing.F) {
	f.Add("table ip t {\nchain c {\ntype filter hook input\ntcp dport != 80 jump c\n}\n*filter\n:INPUT DROP\n-A INPUT ! -i lo -j INPUT\nbind 10.0.0.1; a=${b}")
	f.Fuzz(func(t *testing.T, text string) {
		if slices.ContainsFunc(directives(text), func(words []string) bool { return len(words) == 0 }) {
			t.Error("an empty statement")
		}
		checkOn("10.0.0.1", "", nil).digests(text)
		for _, family := range []string{"", "nginx", "postfix", "smbd"} {
			settingLines(map[string]string{}, text, family)
		}
		shellVariables{}.assign(text)
		preconditions(strings.ReplaceAll(text, "/", "")) // so that it reads no file
	})
}

func TestPreloadedLibraries(t *testing.T) {
	_, _, dir := scene{files: map[string]string{"plpgsql.so": "", "here.so": ""}}.build(t)
	for list, ok := range map[string]bool{"": true, `here, "$libdir/here.so"`: true, "here,gone": false} {
		c := checkOn("10.0.0.1", "pgsqlms", nil)
		settings := map[string]string{"shared_preload_libraries": list, "dynamic_library_path": "$libdir"}
		if c.needPreloaded(dir, func(name string) string { return settings[name] }); c.ok() != ok {
			t.Errorf("%q: %v", list, c.Obstacles)
		}
	}
}

func TestProxyThatListensOnlyOnLoopback(t *testing.T) {
	_, _, dir := scene{files: map[string]string{"conf": ""}}.build(t)
	for at, want := range map[string]bool{"127.0.0.1:80": true, "0.0.0.0:80": false} {
		c := checkOn("10.0.0.1", "nginx", nil)
		c.ctx, c.compared, c.ports = t.Context(), true, []netip.AddrPort{netip.MustParseAddrPort(at)}
		if c.describeSetup(t.Context(), &service{config: dir + "/conf"}); c.Setup.LocalOnly != want {
			t.Errorf("%s: got %+v", at, c.Setup)
		}
	}
}

func TestWorkingDirectoryThatTheUserCannotWrite(t *testing.T) {
	for user, problems := range map[string]int{"root": 0, "nobody": 1} {
		_, _, dir := scene{files: map[string]string{"u.service": "[Service]\nExecStart=/bin/true\nWorkingDirectory=/var/lib\nUser=" + user}}.build(t)
		defer func(dirs []string) { unitDirs = dirs }(unitDirs)
		unitDirs = []string{dir}
		c := checkOn("10.0.0.1", "u", nil)
		c.ctx = t.Context()
		c.checkUnit("u")
		if c.describeWorkingDirectory(); len(c.Setup.Unusable) != problems || len(c.Setup.Usable) != 1-problems {
			t.Errorf("%s: got %+v", user, c.Setup)
		}
	}
}

func TestPortsAtTheFloatingAddress(t *testing.T) {
	for bind, want := range map[string]string{"*": "true [6379]", "127.0.0.1 -10.0.0.9": "true [6379]", "127.0.0.1 10.0.0.1": "true []", "10.0.0.1 -::*": "true []", "db": "false []"} {
		c := checkOn("10.0.0.1", "redis", nil)
		c.with = []*resource{{address: netip.MustParseAddr("10.0.0.9")}}
		c.resources, c.Setup, c.binds = []*resource{c.resource}, &finding.Setup{}, c.bindsOf(strings.Fields(bind), "6379", "")
		if c.describeBinds(&service{}, "redis"); fmt.Sprint(c.Setup.BindsKnown, c.Setup.Binds) != want || c.Setup.LocalOnly {
			t.Errorf("%s: got %+v, want %s", bind, c.Setup, want)
		}
	}
}

func TestDataFileThatTheUserCannotWrite(t *testing.T) {
	c := checkOn("10.0.0.1", "u", nil)
	c.ctx = t.Context()
	c.unitUser = c.needUser("nobody")
	c.describeEntries("/usr")
	if o := c.Setup.Unusable[c.keyed("/usr/share")]; !strings.Contains(o.Text, "may not write to /usr/share") {
		t.Errorf("got %+v", c.Setup)
	}
}

func TestSecondExecStart(t *testing.T) {
	for more, ok := range map[string]bool{"": false, "Type=oneshot": true, "ExecStart=": true} {
		_, _, dir := scene{files: map[string]string{"u.service": "[Service]\nExecStart=/bin/true\n" + more + "\nExecStart=/bin/true"}}.build(t)
		defer func(dirs []string) { unitDirs = dirs }(unitDirs)
		unitDirs = []string{dir}
		c := checkOn("10.0.0.1", "u", nil)
		c.ctx = t.Context()
		if c.checkUnit("u"); c.ok() != ok {
			t.Errorf("%q: got %+v", more, c.Obstacles)
		}
	}
}
