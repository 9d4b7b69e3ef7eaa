package readiness

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/finding"
)

func TestShellLibraries(t *testing.T) {
	const head, include = ": ${LIB=${OCF_ROOT}/lib}\n", ". ${LIB}/funcs\n"
	for _, x := range []struct{ script, library, missing string }{
		{head + include, "", "lib/funcs"},
		{head + include, "true", ""},
		{head + include, "f() {\n\ttrue\n}\n. \"$LIB/more\"", "lib/more"},
		{head + include, include, ""},
		{head + "if [ -f $LIB/funcs ]; then\n" + include + "fi\n", "", ""},
		{head + "[ -f $LIB/funcs ] &&\n" + include, "", ""},
		{head + "[ -d /x ] || LIB=/y\n" + include, "", ""},
	} {
		files := map[string]string{}
		if x.library != "" {
			files["lib/funcs"] = x.library
		}
		_, _, dir := scene{files: files}.build(t)
		if got := (shellVariables{"OCF_ROOT": dir}).missingLibrary(x.script, new(maxLibraries)); strings.TrimPrefix(got, dir+"/") != x.missing {
			t.Errorf("%q with %q: got %q", x.script, x.library, got)
		}
	}
	scene{resources: primitive("r", "ocf:site:x"), files: map[string]string{"resource.d/site/x": "#!/bin/sh\n" + head + include}}.expect(t, "r:program-missing", "lib/funcs")
}

func TestInstalledAgentsHaveTheirLibraries(t *testing.T) {
	scripts, _ := filepath.Glob("/usr/lib/ocf/resource.d/heartbeat/*")
	if !exists("/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs") {
		t.Skip("resource-agents is not installed")
	}
	for _, file := range scripts {
		if got := (shellVariables{"OCF_ROOT": "/usr/lib/ocf"}).missingLibrary(readText(file), new(maxLibraries)); got != "" {
			t.Errorf("%s: %s", file, got)
		}
	}
}

func TestApacheNeedsClient(t *testing.T) {
	for installed, faults := range map[string]int{"lynx": 1, "curl": 0, "wget": 0, "own": 0} {
		_, _, dir := scene{files: map[string]string{installed: "#!/bin/sh"}}.build(t)
		c := checkOn("10.0.0.1", "apache", map[string]string{"client": "own"})
		if c.needHTTPClient("client=`findhttpclient`", dir); len(c.Obstacles) != faults {
			t.Errorf("with %s: got %v", installed, c.Obstacles)
		}
	}
}

func TestLocalBackends(t *testing.T) {
	for _, x := range []struct{ family, config, want string }{
		{"nginx", "listen 82; proxy_pass http://unix:/run/a.sock:/x; fastcgi_pass unix:/run/b; proxy_pass http://u:hunter2@localhost:1;", "[/run/a.sock /run/b]"},
		{"nginx", "server localhost:81; server [::1]:83 down; server 10.0.0.1:84; proxy_pass http://127.0.0.1:82/; listen [::]:82;", "[127.0.0.1:81]"},
		{"haproxy", "bind unix@/run/own\nserver a /run/own\nserver b /run/b\nserver c 127.0.0.1:81 check", "[/run/b 127.0.0.1:81]"},
		{"haproxy", "bind :8000-8100\nserver c 127.0.0.1:8001", "[]"},
		{"apache", "ProxyPass /app http://127.0.0.1:81/app\nSetHandler \"proxy:unix:/run/php.sock|fcgi://localhost\"", "[127.0.0.1:81 /run/php.sock]"},
	} {
		_, _, dir := scene{files: map[string]string{"conf": x.config}}.build(t)
		if got := fmt.Sprint(localBackends(checkOn("10.0.0.1", x.family, nil).readTree(dir+"/conf"), x.family)); got != x.want {
			t.Errorf("%q: got %s", x.config, got)
		}
	}
}

func TestBackendListens(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	_, _, dir := scene{files: map[string]string{"conf": "fastcgi_pass unix:DIR/up; fastcgi_pass unix:DIR/down; server " + port.Addr().String()}}.build(t)
	socket, err := net.Listen("unix", dir+"/up")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	for _, x := range []struct {
		agent   string
		tied    bool
		missing int
	}{{"anything", false, 1}, {"anything", true, 0}, {"Dummy", true, 1}} {
		other := &resource{op: lrmcore.Op{Type: x.agent}}
		c := checkOn("10.0.0.1", "nginx", nil, other)
		if c.Setup.Unusable = map[string]finding.Obstacle{}; x.tied {
			other.with = []*resource{c.resource}
		}
		if c.describeBackends(c.readTree(dir+"/conf"), "nginx"); len(c.Setup.Usable) != 2 || len(c.Setup.Unusable) != x.missing {
			t.Errorf("%v: got %v", x, c.Setup)
		}
	}
}

func TestPeerNames(t *testing.T) {
	for _, x := range []struct{ agent, param, attribute, want string }{
		{"redis", "port=1", "x", "[a]"},
		{"redis", "tunnel_host=x", "x", "[]"},
		{"mysql", "replication_user=x", "x", "[a]"},
		{"mysql", "replication_user=x", "r_mysql_master_IP", "[]"},
		{"pgsql", "master_ip=x", "x", "[]"},
	} {
		root, err := cib.ParseText(`<cib validate-with="pacemaker-3.0" have-quorum="1"><configuration><crm_config/><nodes><node id="a" uname="a"><instance_attributes id="i"><nvpair id="n" name="`+x.attribute+
			`" value="10.0.0.1"/></instance_attributes></node><node id="b" uname="b"/></nodes><resources><master id="c">`+primitive("r", "ocf:heartbeat:"+x.agent, x.param)+`</master></resources><constraints/></configuration>
<status><node_state id="a" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="a"><lrm_resources><lrm_resource id="r" class="ocf" provider="heartbeat" type="`+x.agent+`">
<lrm_rsc_op id="r_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`, "test")
		if err != nil {
			t.Fatal(err)
		}
		if p, err := newPlan(root, "b", nil); err != nil || fmt.Sprint(p.resources[0].peers) != x.want {
			t.Errorf("%v: got %v, %v", x, p, err)
		}
	}
	// The label is too long for DNS, so no name server is asked.
	invalid := strings.Repeat("x", 70)
	c := checkOn("10.0.0.1", "redis", nil)
	c.peers, c.role.runs = []string{"localhost", invalid}, true
	if c.resolvePeers(t.Context()); len(c.Unchecked) > 0 {
		t.Skipf("getent gives no answer: %v", c.Unchecked)
	}
	if len(c.Found) != 1 || !strings.Contains(c.Found[0].Text, "cannot resolve "+invalid+",") {
		t.Errorf("got %v", c.Found)
	}
}

func FuzzSurroundings(f *testing.F) {
	f.Add(": ${A=$OCF_ROOT}\n. $A/x\nserver a unix@/x\nbind :1-2\nproxy_pass http://localhost:1")
	f.Fuzz(func(t *testing.T, text string) {
		shellVariables{}.missingLibrary(text, new(0)) // so that it reads no file
		var config tree
		for line := range strings.Lines(text) {
			for _, words := range directives(line) {
				config.statements = append(config.statements, statement{words: words})
			}
		}
		for _, b := range localBackends(&config, "haproxy") {
			if !filepath.IsAbs(b.socket) && !b.at.Addr().IsLoopback() {
				t.Errorf("%v is not local", b)
			}
		}
	})
}
