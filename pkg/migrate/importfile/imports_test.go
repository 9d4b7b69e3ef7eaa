package importfile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/compat/heartbeat"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/migrate/importfile"
	"github.com/quorate/quorate/pkg/migrate/pcmkimport"
)

const (
	examples = "../../../docs/examples/"
	samples  = "../lvsimport/testdata/"
	// nodes is what the user adds to the import of a director's file.
	nodes = "nodes: [n1, n2, n3]\n"
)

// run runs a command that must succeed without a cluster.
func run(t *testing.T, command func(*cli.Env) *cobra.Command, stdin string, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	env := &cli.Env{Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs, RunDir: t.TempDir()}
	if code := cli.Run(env, command(env), args); code != 0 {
		t.Fatalf("%q: exit code %d\n%s%s\n%s", args, code, &out, &errs, stdin)
	}
	return out.String(), errs.String()
}

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "source")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// same requires that a file passes apply --check, and changes nothing in the import's own result.
// Secrets are compared by their place only.
func same(t *testing.T, file, xml string) {
	t.Helper()
	run(t, admin.NewApply, file, "--check", "-")
	root, err := cib.ParseText(xml, "import")
	if err != nil {
		t.Fatal(err)
	}
	if root.Name == "configuration" {
		empty := cib.Empty("")
		for _, name := range []string{"n1", "n2", "n3"} {
			old := root.First("nodes")
			root = root.WithReplaced(old, old.WithChild(cib.New("node", "id", name, "uname", name)))
		}
		root = empty.WithReplaced(empty.First("configuration"), root)
	}
	f, err := clusterfile.Parse("file", []byte(regexp.MustCompile(`(secret:)?file:///etc/quorate-secrets/[\w.-]+`).ReplaceAllString(file, "cib://")))
	if err != nil {
		t.Fatal(err)
	}
	built, err := f.Build(t.Context(), root, new(agentmeta.Catalog))
	if err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	if built.Want != root {
		t.Fatalf("the file differs from the import: %v\n%s", plan.Diff(root, built.Want), file)
	}
}

func director(t *testing.T, args ...string) (file, report string) {
	t.Helper()
	file, report = run(t, admin.NewImport, "", append(args, "--yaml")...)
	xml, _ := run(t, admin.NewImport, "", append(args, "--xml")...)
	same(t, nodes+file, xml)
	return file, report
}

func TestSamples(t *testing.T) {
	_, report := director(t, "keepalived", "--node", "n1", samples+"keepalived.conf")
	contains(t, report, "Group front:", `add "nodes:"`)
	director(t, "ldirectord", samples+"ldirectord.cf")
	director(t, "ldirectord", examples+"ldirectord.cf")
}

func TestSamplesOfKeepalived(t *testing.T) {
	files, _ := filepath.Glob("/usr/share/doc/keepalived/samples/keepalived.conf.*")
	if len(files) == 0 {
		t.Skip("SKIPPED: the samples of the package keepalived are not installed")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { director(t, "keepalived", "--node", "n1", file) })
	}
}

func TestMail(t *testing.T) {
	file, _ := run(t, admin.NewImport, "", "keepalived", "--yaml", write(t, `global_defs {
notification_email {
ops@example.org
}
smtp_server 192.0.2.25
}
vrrp_instance front {
interface eth0
virtual_router_id 1
smtp_alert
authentication {
auth_type PASS
auth_pass hunter2
}
virtual_ipaddress {
192.0.2.10/24
}
}
`))
	contains(t, file, "keepalived-mail:", "mail: ops@example.org", "192.0.2.25:25")
	hides(t, file)
	run(t, admin.NewApply, file, "--check", "-")
}

func hides(t *testing.T, file string) {
	t.Helper()
	if strings.Contains(file, "hunter") {
		t.Errorf("a password is in the file:\n%s", file)
	}
}

// tells requires that the report names the line of a reference, with the remedy.
func tells(t *testing.T, file, report, reference, remedy string) {
	t.Helper()
	before, _, found := strings.Cut(file, reference)
	if !found {
		t.Fatalf("no %s in:\n%s", reference, file)
	}
	contains(t, report, fmt.Sprintf("line %d: %s", 1+strings.Count(before, "\n"), remedy))
}

func TestPasswordOfCheck(t *testing.T) {
	file, report := director(t, "ldirectord", write(t, "virtual=192.0.2.10:21\n\treal=10.0.0.11:21 gate\n\tservicename=ftp\n\tservice=ftp\n\tchecktype=negotiate\n\tlogin=\"probe\"\n\tpasswd=\"hunter2\"\n\trequest=\"f\"\n"))
	hides(t, file)
	const path = "/etc/quorate-secrets/lvs-director.lvs.ftp.password"
	tells(t, file, report, "file://"+path, "write the lvs.ftp.password of lvs-director into "+path)
}

const pacemakerCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="9" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="pdu" class="stonith" type="fence_example"><instance_attributes id="p"><nvpair id="p1" name="password" value="hunter2"/><nvpair id="p2" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>
<primitive id="app" class="ocf" provider="example" type="app"><instance_attributes id="a"><nvpair id="a1" name="url" value="https://me:hunter3@example.org/"/></instance_attributes>
<meta_attributes id="m"><nvpair id="m1" name="token" value="hunter4"/></meta_attributes></primitive>
</resources><constraints><rsc_location id="l" rsc="app" node="n1" score="5"/></constraints></configuration><status/></cib>`

func TestPacemaker(t *testing.T) {
	for second, want := range map[string][]string{
		"":                        {"n1: 192.0.2.1\n", "interface: eth1\n", "deadtime: 10"},
		"ring1_addr: 10.0.0.%d\n": {"ucast eth1 192.0.2.2\n", "ucast eth2 10.0.0.1\n", "deadtime: 10"},
	} {
		corosync, dir := "nodelist {\n", t.TempDir()
		for _, n := range []string{"1", "2"} {
			corosync += strings.ReplaceAll("node {\nname: n%d\nnodeid: %d\nring0_addr: 192.0.2.%d\n"+second+"}\n", "%d", n)
		}
		file, report := run(t, pcmkimport.New, pacemakerCIB, "--yaml", "--cib", "-", "--corosync", write(t, corosync+"}\n"), "--interface", "eth1,eth2", "--config-dir", dir, "--state-dir", dir)
		contains(t, file, append(want, "env quorum=majority")...)
		hides(t, file)
		tells(t, file, report, "file:///etc/quorate-secrets/pdu.password", "write the password of pdu into")
		tells(t, file, report, "cib://", "cib:// stands for")
		same(t, file, pacemakerCIB)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("--yaml wrote %v", left)
		}
	}
}

func TestHaresources(t *testing.T) {
	convert := func(hacf, haresources string) (file, report string) {
		file, report = run(t, heartbeat.NewHaresources2CIB, "", "--yaml", "-c", hacf, haresources)
		xml, _ := run(t, heartbeat.NewHaresources2CIB, "", "--stdout", "-c", hacf, haresources)
		same(t, file, xml)
		return file, report
	}
	convert(examples+"ha.cf", examples+"haresources")
	file, report := convert(write(t, `node N1 n2
deadtime 20 # seconds
bcast eth1
auto_failback off
stonith_host n1 apcmaster 192.0.2.100 admin hunter2
stonith_host n2 external/example 192.0.2.101 hunter3
stonit_host n2 apcmaster 192.0.2.100 admin hunter4
respawn root /usr/local/bin/report password=hunter5
`), write(t, "n1 192.0.2.10/24/eth0\n"))
	contains(t, file, "  n1:", "  n2:", "deadtime: 20", "- bcast eth1\n", "ip: 192.0.2.10")
	contains(t, report, "line 8 of ha.cf (respawn)", "write the password of stonith_")
	hides(t, file)
	contains(t, file, "secret:file:///etc/quorate-secrets/stonith_")
}

func TestSecretOfRunningClusterStays(t *testing.T) {
	root, err := cib.ParseText(pacemakerCIB, "live")
	if err != nil {
		t.Fatal(err)
	}
	var out, errs strings.Builder
	if err := importfile.Print(t.Context(), &cli.Env{Stdout: &out, Stderr: &errs}, root, root, clusterfile.Membership{}); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String()+errs.String(), "quorate-secrets") {
		t.Errorf("it asks for a secret that the cluster has:\n%s%s", &out, &errs)
	}
	same(t, out.String(), pacemakerCIB)
}

func FuzzMembership(f *testing.F) {
	f.Add("node a,b\ndeadtime 1 # x\nbcast eth0\nenv password=x\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, line := range importfile.Membership(&cli.Env{Stderr: new(strings.Builder)}, text).Directives {
			if line == "" || strings.ContainsAny(line, "\r\n#") {
				t.Errorf("%q is not one directive", line)
			}
		}
	})
}
