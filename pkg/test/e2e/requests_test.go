package e2e

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// roles gives accounts that every Debian has one kind of access each; games has no role.
const roles = `<acls><acl_target id="daemon"><role id="admin"/></acl_target><acl_target id="bin"><role id="viewer"/></acl_target>
<acl_target id="sys"><role id="viewer"/><role id="blind"/></acl_target><acl_target id="man"><role id="tenant"/></acl_target>
<acl_role id="admin"><acl_permission id="p1" kind="write" xpath="/cib"/></acl_role><acl_role id="viewer"><acl_permission id="p2" kind="read" xpath="/cib"/></acl_role>
<acl_role id="blind"><acl_permission id="p3" kind="deny" xpath="//*[contains(@id,'vault')]"/></acl_role><acl_role id="tenant"><acl_permission id="p4" kind="read" reference="open"/></acl_role></acls>`

// accountRights are the rights of those accounts, and of root and hacluster, under enable-acl.
var accountRights = map[string]access.Right{"games": access.None, "man": access.ReadPart, "sys": access.ReadNodes, "bin": access.ReadAll, "daemon": access.Write,
	"hacluster": access.Unlimited, "root": access.Root}

// gateway reaches the daemon of a one-node cluster in every way.
type gateway struct {
	*cluster
	at, runDir string
}

func newGateway(t *testing.T) *gateway {
	g := &gateway{cluster: newCluster(t), at: directors[0]}
	g.write(g.at, "/etc/ha.d/ha.cf", "node "+g.at+"\nkeepalive 200ms\ndeadtime 5\ninitdead 5\nbcast eth1\ncrm yes\napiauth cib uid=daemon,bin,sys,man,games\n", 0o600)
	g.ok(g.at, "sh", "-c", "id hacluster || useradd -M hacluster")
	g.ok(g.at, "mkdir", "-p", "-m", "750", "/run/heartbeat")
	g.start(g.at)
	g.formed(g.at)
	root, err := g.nodes[g.at].Root()
	if err != nil {
		t.Fatal(err)
	}
	g.runDir = root + "/run/heartbeat"
	g.ok(g.at, "cibadmin", "-M", "-c", "-o", "crm_config", "-X", options)
	g.ok(g.at, "cibadmin", "-C", "-o", "resources", "-X", dummy("open"))
	g.ok(g.at, "cibadmin", "-C", "-o", "resources", "-X", dummy("vault"))
	g.ok(g.at, "cibadmin", "-C", "-o", "configuration", "-X", roles)
	g.ok(g.at, "cibadmin", "-M", "-X", `<cib remote-tls-port="5561"/>`)
	g.ok(g.at, "attrd_updater", "-n", "vault-key", "-U", "1")
	g.ok(g.at, "crm_attribute", "-n", "enable-acl", "-v", "true")
	g.logged(g.at, "clients may come over port 5561")
	return g
}

// exchange sends a line and returns the first answer.
func (g *gateway) exchange(c net.Conn, r *bufio.Reader, line []byte) (answer client.Response) {
	g.t.Helper()
	c.SetDeadline(time.Now().Add(patience))
	_, err := c.Write(append(line, '\n'))
	if err == nil {
		if line, err = r.ReadBytes('\n'); err == nil {
			err = json.Unmarshal(line, &answer)
		}
	}
	if err != nil {
		g.t.Fatal(err)
	}
	return answer
}

func encoded[T client.Request | client.Login | accounts.LinkRequest](v T) []byte {
	b, _ := json.Marshal(v) // these types always can be
	return b
}

func (g *gateway) overSocket(account string, req client.Request) (answer client.Response) {
	const ask = `$s = IO::Socket::UNIX->new(Peer => "/run/heartbeat/quorate.sock") or die $!; print $s "$ARGV[0]\n"; print scalar <$s>`
	out := g.ok(g.at, "setpriv", "--reuid", account, "--regid", "65534", "--clear-groups", "perl", "-MIO::Socket::UNIX", "-e", ask, string(encoded(req)))
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		g.t.Fatalf("%v: %s", err, out)
	}
	return answer
}

func (g *gateway) login(account string) (net.Conn, *bufio.Reader) {
	plain, err := g.nodes[g.at].DialTCP(g.t.Context(), netip.MustParseAddrPort("127.0.0.1:5561"))
	if err != nil {
		g.t.Fatal(err)
	}
	c := tls.Client(plain, &tls.Config{InsecureSkipVerify: true})
	g.t.Cleanup(func() { c.Close() })
	r := bufio.NewReader(c)
	if answer := g.exchange(c, r, encoded(client.Login{User: account, Password: "pw"})); answer.Code != 0 {
		g.t.Fatalf("login of %s: %s", account, answer.Error)
	}
	return c, r
}

func (g *gateway) overConsole(ticket string, req client.Request) client.Response {
	c, err := client.Dial(accounts.VisitDir(g.runDir))
	if err != nil {
		g.t.Fatal(err)
	}
	defer c.Close()
	c.As = ticket
	answer, err := c.Do(g.t.Context(), &req)
	if answer == nil {
		g.t.Fatal(err)
	}
	return *answer
}

// sample returns a request that needs its right, and harms nothing where it is allowed.
func sample(verb string, n int) client.Request {
	req := client.Request{Verb: verb, Node: "absent"}
	switch verb {
	case client.VerbEdit, access.VerbTryEdit, access.VerbTryServices:
		req.Edit = cib.EncodeOp(cib.Op{Verb: cib.VerbModify, XML: cib.New("primitive", "id", "open", "description", fmt.Sprint(n))})
	case client.VerbSwitchover:
		req.Resource = "open"
	case client.VerbAttr:
		req.Attr = &client.AttrUpdate{Name: "x", Value: new("1")}
	case client.VerbAttrs, client.VerbExclusion:
		req.Node, req.Resource = "", "vault"
	}
	return req
}

// TestEveryRequestAsEveryAccount holds a real daemon to access.Requests, and looks in the
// answers for what the account may not read.
func TestEveryRequestAsEveryAccount(t *testing.T) {
	t.Parallel()
	g, n := newGateway(t), 0
	try := func(account string, right access.Right, way access.Way, send func(client.Request) client.Response) {
		for _, verb := range append(slices.Sorted(maps.Keys(access.Requests)), "unlisted") {
			n++
			rule, listed := access.Requests[verb]
			want := listed && rule.Ways&way != 0 && rule.Right <= right
			started := g.overSocket("root", client.Request{Verb: client.VerbStatus}).Status.Started
			answer := send(sample(verb, n))
			refused := answer.Code == exitcode.NoPerm || answer.Code == cib.ExitCode(cib.ErrDenied) || !listed && answer.Code == exitcode.Usage
			if refused == want || strings.Contains(answer.Error, "no implementation") {
				t.Errorf("%s as %s by way %d: code %d, %s; want it allowed: %v", verb, account, way, answer.Code, answer.Error, want)
			}
			all := fmt.Sprintf("%+v %+v %s", answer, answer.Status, answer.Data)
			if all = strings.ReplaceAll(all, "&apos;vault&apos;", ""); right < access.ReadAll && strings.Contains(all, "vault") {
				t.Errorf("%s as %s by way %d tells of vault: %s", verb, account, way, all)
			}
			if verb == client.VerbRestart && answer.Code == 0 {
				g.until("the restart", func() (bool, string) {
					s, err := client.StatusAt(t.Context(), g.runDir)
					return err == nil && s.Started.After(started), fmt.Sprint(err)
				})
				g.formed(g.at)
			}
		}
	}
	try("a stranger", access.None, access.Anonymous, func(req client.Request) client.Response { return g.overConsole("", req) })
	for _, account := range slices.Sorted(maps.Keys(accountRights)) {
		right := accountRights[account]
		try(account, right, access.Socket, func(req client.Request) client.Response { return g.overSocket(account, req) })
		g.ok(g.at, "sh", "-c", "echo pw | quorate remote passwd "+account)
		c, r := g.login(account)
		try(account, right, access.Port, func(req client.Request) client.Response {
			if req.Verb == client.VerbWatch || req.Verb == client.VerbSubscribe { // they keep their connection
				c, r := g.login(account)
				return g.exchange(c, r, encoded(req))
			}
			return g.exchange(c, r, encoded(req))
		})
		session := g.overConsole("", client.Request{Verb: access.VerbLogin, Edit: encoded(client.Login{User: account, Password: "pw"})}).Text
		try(account, right, access.Session, func(req client.Request) client.Response { return g.overConsole(session, req) })
		link := g.overConsole(session, client.Request{Verb: access.VerbLink, Edit: encoded(accounts.LinkRequest{Length: time.Hour})}).Text
		try(account, right, access.Link, func(req client.Request) client.Response { return g.overConsole(link, req) })
	}
	if answer := g.overConsole("root", sample(client.VerbCIB, 0)); answer.Code != exitcode.NoPerm {
		t.Errorf("a name in place of a ticket: %+v", answer)
	}
	g.ok(g.at, "crm_attribute", "-n", "enable-acl", "-v", "false")
	try("games", access.Operate, access.Socket, func(req client.Request) client.Response { return g.overSocket("games", req) })
}

func TestRevocationEndsConnections(t *testing.T) {
	t.Parallel()
	g := newGateway(t)
	for _, c := range []struct{ verb, revoke string }{
		{client.VerbSubscribe, "quorate remote remove bin"},
		{client.VerbStatus, "echo other | quorate remote passwd bin"},
		{client.VerbWatch, `cibadmin -D -o acls -X '<acl_target id="bin"/>'`},
		{client.VerbStatus, `cibadmin -M -X '<cib remote-tls-port="0"/>'`},
	} {
		g.ok(g.at, "sh", "-c", "echo pw | quorate remote passwd bin")
		conn, r := g.login("bin")
		g.exchange(conn, r, encoded(client.Request{Verb: c.verb}))
		g.ok(g.at, "sh", "-c", c.revoke+"; crm_attribute -n later -v 1; crm_attribute -n later -D")
		var rest strings.Builder
		conn.SetDeadline(time.Now().Add(20 * time.Second)) // before it would be closed as idle
		if _, err := r.WriteTo(&rest); err != nil || strings.Contains(rest.String(), "later") {
			t.Errorf("after %s: %v, %s", c.revoke, err, &rest)
		}
	}
}

// Edits of accounts with roles are judged on one version, and judged again if it is replaced.
func TestConcurrentEditsUnderRoles(t *testing.T) {
	t.Parallel()
	g := newGateway(t)
	g.ok(g.at, "sh", "-c", `for i in 1 2 3 4 5 6; do setpriv --reuid daemon --regid daemon --clear-groups crm_attribute -n option$i -v 1 & crm_attribute -n other$i -v 1 & done; wait`)
	if out := g.ok(g.at, "cibadmin", "-Q", "-o", "crm_config"); strings.Count(out, `name="option`) != 6 || strings.Count(out, `name="other`) != 6 {
		t.Errorf("of twelve options there are: %s", out)
	}
}

func TestSecondDaemonTouchesNothing(t *testing.T) {
	t.Parallel()
	g := newGateway(t)
	g.ok(g.at, "quorate", "resource", "start", "open")
	if r := g.sh(g.at, "rm /run/heartbeat/quorate.sock; quorate run"); r.code == 0 || !strings.Contains(r.err, "a daemon runs on this state directory already") || strings.Contains(r.err, "guard") {
		t.Errorf("the second daemon: %v", r)
	}
	g.says(g.at, []string{"crm_resource", "--locate", "-r", "open"}, "is running on") // the socket is back
}

// TestClosedByDefault has the promises of SECURITY.md about ports and files, and the roles of docs/access.md.
func TestClosedByDefault(t *testing.T) {
	t.Parallel()
	g := newGateway(t)
	if out := g.ok(g.at, "ss", "-Hltn"); strings.Count(out, "\n") != 1 || !strings.Contains(out, ":5561") {
		t.Errorf("only the port that was asked for may be open: %s", out)
	}
	g.ok(g.at, "setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups", "test", "-w", "/run/heartbeat/console/quorate.sock")
	g.ok(g.at, "sh", "-ec", "umask 0; echo a-password | quorate remote passwd bin; quorate console link; echo a-secret | cibsecret set vault fake; quorate backup /tmp/backup.tar.gz")
	for _, file := range []string{"/etc/ha.d/remoteusers", "/var/lib/heartbeat/secrets.json", "/var/lib/heartbeat/remote.pem", "/var/lib/heartbeat/console.key", "/tmp/backup.tar.gz"} {
		if mode := g.ok(g.at, "stat", "-c", "%a", file); mode != "600\n" {
			t.Errorf("%s has mode %s", file, mode)
		}
	}
	if r := g.sh(g.at, "grep -r a-password /etc/ha.d /var/lib/heartbeat; setpriv --reuid games --regid games --clear-groups grep -rsl vault /var/lib/heartbeat /run/heartbeat"); r.out != "" {
		t.Errorf("a password is stored, or other accounts can read the configuration from files: %v", r)
	}

	g.ok(g.at, "sh", "-ec", `crm_ticket -t site -g -f; crm_attribute -n first -v 1; was=$(quorate cib log -n 1 | cut -d' ' -f1); crm_attribute -n second -v 1; quorate cib rollback $was; crm_ticket -t site -G granted`)

	manual, err := os.ReadFile("../../../docs/access.md")
	if err != nil {
		t.Fatal(err)
	}
	example := strings.Replace(regexp.MustCompile(`(?s)<acls>.*</acls>`).FindString(string(manual)), `"operators"`, `"games"`, 1)
	g.ok(g.at, "cibadmin", "-R", "-o", "acls", "-X", example)
	for command, code := range map[string]int{
		"quorate resource start open":                         0,
		"quorate resource set open fake=x":                    4,
		"crm_attribute -n target-role -v x":                   4,
		`cibadmin -M -X '<nvpair id="vault-role" name="x"/>'`: 4,
	} {
		if r := g.sh(g.at, "setpriv --reuid games --regid games --clear-groups "+command); r.code != code {
			t.Errorf("the manual's operator, want exit code %d: %v", code, r)
		}
	}
}

// What a role grants works with the ordinary commands, and they draw no conclusion from what is hidden.
func TestCommandsWithAPartialView(t *testing.T) {
	t.Parallel()
	g := newGateway(t)
	g.ok(g.at, "sh", "-ec", "quorate resource start open; quorate resource set open fake=$(printf %060000d 0); quorate resource set vault fake=hidden; quorate resource start vault")
	g.ok(g.at, "cibadmin", "-M", "-X", `<acl_role id="tenant"><acl_permission id="p5" kind="write" xpath="//primitive[@id='open']/* | //rsc_location[@rsc='open']"/>`+
		`<acl_permission id="p6" kind="read" xpath="//status | //nodes | //primitive[@id='vault']"/><acl_permission id="p7" kind="deny" xpath="//nvpair[@name='fake'] | //lrm_resource[@id='vault']"/></acl_role>`)
	for _, c := range []struct {
		command string
		code    int
		says    string
	}{
		{"quorate status --all", 0, "may read only a part"},
		{"quorate status", 0, "UNKNOWN"},
		{"quorate resource list | grep vault", 0, "unknown"},
		{"crm_resource --wait --timeout 30s", 0, ""},
		{"crm_resource --restart -r open --timeout 30s", 0, ""},
		{"quorate resource move open " + g.at + " --timeout 30s", 0, "open is running"},
		{"quorate resource remove open", 4, "permission denied"},
		{"crm_resource --locate -r open", 0, "is running on"},
		{"crm_resource --locate -r vault", 0, "may read only a part"},
		{"crm_resource --restart -r vault", 105, "may read only a part"},
		{"quorate resource stop open --timeout 30s", 0, "open is disabled"},
		{"quorate resource start open --why $(printf %05000d 0)", 65, "the reason has 5000 bytes"},
		{"cibadmin -M -X \"<primitive id='open'><meta_attributes id='open-meta'>$(seq -f \"<nvpair id='n%g' name='n' value='$(printf %040000d 0)'/>\" 2)</meta_attributes></primitive>\"", 65, "with what the user man may not read"},
		{`cibadmin -M -X "<primitive id='open' $(seq -f "a%g='1'" 101)/>"`, 65, "102 attributes"},
	} {
		if r := g.sh(g.at, "setpriv --reuid man --regid man --clear-groups "+c.command); r.code != c.code || !strings.Contains(r.out+r.err, c.says) {
			t.Errorf("want exit code %d and %q: %v", c.code, c.says, r)
		}
	}
}
