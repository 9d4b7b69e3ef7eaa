package cibadmin

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

const restricted = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config><cluster_property_set id="b"><nvpair id="b-acl" name="enable-acl" value="true"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="n1"/></nodes>
    <resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="a-m"><nvpair id="a-m-tr" name="target-role" value="Started"/><nvpair id="a-m-x" name="is-managed" value="true"/></meta_attributes>
      </primitive>
      <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
    <acls>
      <acl_target id="daemon"><role id="r1"/></acl_target>
      <acl_target id="nobody"><role id="r2"/></acl_target>
      <acl_role id="r1"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="write" xpath="//nvpair[@name='target-role']"/><acl_permission id="p3" kind="deny" reference="c"/></acl_role>
      <acl_role id="r2"><acl_permission id="q1" kind="write" object-type="nvpair" attribute="value"/><acl_permission id="q2" kind="read" xpath="//primitive"/></acl_role>
    </acls>
  </configuration>
  <status/>
</cib>
`

// run calls the command on a file.
func run(t *testing.T, file string, args ...string) (string, int) {
	t.Helper()
	t.Setenv("CIB_file", file)
	var out bytes.Buffer
	env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	code := cli.Run(env, New(env), args)
	return out.String(), code
}

func TestUserAndAccess(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("SKIPPED: only root may act as another user")
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, []byte(restricted), 0o600); err != nil {
		t.Fatal(err)
	}
	tool, err := exec.LookPath("/usr/sbin/cibadmin")
	if err != nil {
		t.Log("SKIPPED in part: cibadmin is absent (Debian: pacemaker-cli-utils), so texts are not compared")
	}
	for _, user := range []string{"daemon", "nobody", "games"} {
		for _, args := range [][]string{{"-Q", "-U", user}, {"-Q", "--user=" + user, "--show-access=text"}, {"-Q", "-U", user, "--show-access=namespace"}, {"-Q", "--show-access=color", "-U", user}} {
			ours, code := run(t, file, args...)
			if tool == "" {
				continue
			}
			cmd := exec.Command(tool, args...)
			theirs, _ := cmd.Output()
			ours, _, _ = strings.Cut(ours, "Call failed: ") // on standard error
			if code != cmd.ProcessState.ExitCode() || ours != string(theirs) {
				t.Errorf("%v: exit code %d, theirs %d; the text\n%s, theirs\n%s", args, code, cmd.ProcessState.ExitCode(), ours, theirs)
			}
		}
	}
	for _, c := range []struct {
		code int
		args []string
	}{
		{0, []string{"-M", "-o", "resources", "-X", `<nvpair id="a-m-tr" value="Stopped"/>`, "-U", "daemon"}},
		{4, []string{"-M", "-o", "resources", "-X", `<nvpair id="a-m-x" value="no"/>`, "-U", "daemon"}},
		{4, []string{"-Q", "-U", "games"}},
		{exitcode.Config, []string{"-Q", "-U", "root", "--show-access"}},
		{exitNoUser, []string{"-Q", "-U", "no-such-user"}},
		{exitcode.Usage, []string{"-Q", "--show-access"}},
		{exitcode.Usage, []string{"-Q", "stray"}},
		{0, []string{"-U", "-o", "resources", "-X", `<nvpair id="a-m-x" value="no"/>`}}, // as Heartbeat 2 had it
	} {
		if out, code := run(t, file, c.args...); code != c.code {
			t.Errorf("%v: exit code %d, want %d; %s", c.args, code, c.code, out)
		}
	}
	if out, _ := run(t, file, "-Q", "-A", "//nvpair[@id='a-m-x']"); !strings.Contains(out, `value="no"`) {
		t.Errorf("-U without a name changed nothing: %s", out)
	}
}
