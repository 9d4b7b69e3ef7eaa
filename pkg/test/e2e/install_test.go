package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// TestInstall: make install puts programs, agents, unit, documents and samples
// below PREFIX, and what is there runs.
func TestInstall(t *testing.T) {
	seedrow.Shows(t, "001-003", "003-041", "003-067", "004-003")
	t.Parallel()
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("SKIPPED: make is needed")
	}
	bin := program(t)["/lab/bin/quorate"]
	dest := t.TempDir()
	const prefix = "/opt/ha"
	// The program is the one under test: it is not built again.
	cmd := exec.Command("make", "-C", "../../..", "-o", "build", "install", "BIN="+bin, "DESTDIR="+dest, "PREFIX="+prefix)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make install: %v\n%s", err, out)
	}
	root := filepath.Join(dest, prefix)
	for file, text := range map[string]string{"share/doc/quorate/examples/ha.cf": "keepalive", "share/doc/quorate/examples/haresources": "haresources",
		"share/doc/quorate/examples/heartbeat.init": "HA_DIR=" + prefix + "/etc/ha.d", "share/doc/quorate/v1.md": "haresources", "share/doc/quorate/README.md": "Quorate",
		"share/man/man8/crm_resource.8": `crm_resource \-`, "share/man/man8/quorate-run.8": `quorate\-run \-`,
		"share/zsh/site-functions/_quorate": "#compdef quorate ", "share/fish/vendor_completions.d/crm_mon.fish": "complete -c crm_mon ",
		"lib/systemd/system/quorate.service": "ExecStart=" + prefix + "/bin/quorate run"} {
		b, err := os.ReadFile(filepath.Join(root, file))
		if err != nil || !strings.Contains(string(b), text) {
			t.Errorf("%s: %v, want %q in it", file, err, text)
		}
	}
	keys, err := os.Stat(filepath.Join(root, "share/doc/quorate/examples/authkeys"))
	if err != nil || keys.Mode().Perm() != 0o600 {
		t.Errorf("the sample of authkeys: %v %v", keys, err)
	}
	for _, argv := range [][]string{{"bin/quorate", "--version"}, {"bin/cl_status", "--help"}, {"sbin/ipvsadm", "--help"}, {"bin/haresources2cib", "--help"}, {"lib/heartbeat/haresources2cib.py", "--help"}, {"lib/ocf/resource.d/quorate/IPaddr", "meta-data"}} {
		out, err := exec.Command(filepath.Join(root, argv[0]), argv[1:]...).CombinedOutput()
		if err != nil || len(out) == 0 {
			t.Errorf("%q: %v\n%s", argv, err, out)
		}
	}
	if list, err := filepath.Glob(filepath.Join(root, "share/pacemaker/*.rng")); err != nil || len(list) == 0 {
		t.Errorf("no grammars: %v", err)
	}
	t.Run("python", func(t *testing.T) {
		if _, err := exec.LookPath("python3"); err != nil {
			t.Skip("SKIPPED: python3 is needed")
		}
		convert := exec.Command("python3", filepath.Join(root, "lib64/heartbeat/haresources2cib.py"), "/dev/stdin")
		convert.Stdin = strings.NewReader("n1 192.0.2.205/24/eth0\n")
		if out, err := convert.CombinedOutput(); err != nil || !strings.Contains(string(out), `value="192.0.2.205"`) {
			t.Errorf("%v\n%s", err, out)
		}
	})
	completes(t, root)
	atBoot(t, dest, prefix)
}

// atBoot has the services started at boot as an administrator does, in the tree of the
// installation. That a machine with these links starts the daemon is machines.TestSystemd.
func atBoot(t *testing.T, dest, prefix string) {
	t.Helper()
	if _, err := exec.LookPath("systemctl"); err != nil {
		t.Skip("SKIPPED: systemd is needed")
	}
	for unit, file := range map[string]string{"quorate.service": "lib/systemd/system/quorate.service", "mon.service": "share/doc/quorate/examples/mon.service"} {
		file = filepath.Join(prefix, file)
		if out, err := exec.Command("systemctl", "--root="+dest, "enable", file).CombinedOutput(); err != nil {
			t.Errorf("systemctl enable %s: %v\n%s", file, err, out)
		}
		for _, link := range []string{unit, "multi-user.target.wants/" + unit} {
			to, err := os.Readlink(filepath.Join(dest, "etc/systemd/system", link))
			if err != nil || to != file {
				t.Errorf("%s leads to %q (%v), not to %s", link, to, err, file)
			}
		}
		text, err := os.ReadFile(filepath.Join(dest, file))
		if err != nil {
			t.Fatal(err)
		}
		_, command, _ := strings.Cut(string(text), "\nExecStart=")
		program := strings.Fields(command)[0]
		if out, err := exec.Command(filepath.Join(dest, program), "--version").CombinedOutput(); err != nil {
			t.Errorf("%s starts %s: %v\n%s", unit, program, err, out)
		}
	}
}

// completes presses the tabulator in real shells that have read what was installed.
func completes(t *testing.T, root string) {
	t.Helper()
	for _, shell := range []struct{ name, options, read string }{
		{"bash", "--noprofile --norc", ". " + filepath.Join(root, "share/bash-completion/completions/crm_resource")},
		{"zsh", "-f", "fpath=(" + filepath.Join(root, "share/zsh/site-functions") + " $fpath); autoload compinit; compinit -uD"},
	} {
		t.Run(shell.name, func(t *testing.T) {
			for _, name := range []string{"script", shell.name} {
				if _, err := exec.LookPath(name); err != nil {
					t.Skipf("SKIPPED: completion is not tried without %s", name)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, "script", "-qec", shell.name+" "+shell.options+" -i", "/dev/null")
			cmd.Env = append(os.Environ(), "TERM=vt100", "HOME="+t.TempDir())
			// crm_resource itself only prints what it was given.
			cmd.Stdin = strings.NewReader(shell.read + "\ncrm_resource() { echo \"got:$*\"; }\ncrm_resource -r db --list-sta\t\nexit\n")
			if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "got:-r db --list-standards") {
				t.Errorf("crm_resource -r db --list-sta is not completed: %v\n%q", err, out)
			}
		})
	}
}

// TestAccountsAreMade: make accounts makes the group and the account, with the
// numbers asked for, once.
func TestAccountsAreMade(t *testing.T) {
	seedrow.Shows(t, "004-002")
	t.Parallel()
	for _, tool := range []string{"make", "useradd", "groupadd", "unshare"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("SKIPPED: %s is needed", tool)
		}
	}
	if ids, err := os.ReadFile("/proc/self/uid_map"); err != nil || !strings.Contains(string(ids), "4294967295") {
		t.Skipf("SKIPPED: accounts are made by the true root only: %v %s", err, ids)
	}
	here, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	// The accounts of this machine stay as they are: another /etc is put in their place.
	cmd := exec.Command("unshare", "-m", "sh", "-ec", `mount --make-rprivate /
for f in passwd group shadow gshadow login.defs nsswitch.conf; do
	if [ -e /etc/$f ]; then grep -v -e hacluster -e haclient /etc/$f > $0/$f; fi
done
mount --bind $0 /etc
for again in 1 2; do make -s -C $1 accounts HAGID=970 HAUID=971 >&2; done
getent group haclient
getent passwd hacluster`, t.TempDir(), here)
	var warned strings.Builder
	cmd.Stderr = &warned
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, warned.String())
	}
	if got := string(out); !strings.Contains(got, "haclient:x:970:") || !strings.Contains(got, "hacluster:x:971:970:") {
		t.Errorf("%s%s", got, warned.String())
	}
}
