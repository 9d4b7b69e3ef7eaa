package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// newest returns the last package built whose name matches.
func newest(t *testing.T, pattern string) string {
	t.Helper()
	dist := os.Getenv("QUORATE_DIST")
	if dist == "" {
		t.Skip("SKIPPED: make package-test builds the packages and runs this")
	}
	files, _ := filepath.Glob(filepath.Join(dist, pattern))
	if len(files) == 0 {
		t.Fatalf("no %s in %s", pattern, dist)
	}
	return files[len(files)-1]
}

func debs(t *testing.T) (core, compat string) {
	t.Helper()
	return newest(t, "quorate_*_amd64.deb"), newest(t, "quorate-compat_*.deb")
}

// run runs a command outside the checkout.
func run(t *testing.T, argv ...string) string {
	t.Helper()
	needs(t, argv[0])
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", argv[0], err, out)
	}
	return string(out)
}

func TestLintian(t *testing.T) {
	t.Parallel()
	core, compat := debs(t)
	// heartbeat.service is a link into the other package, where lintian does not follow it.
	run(t, "lintian", "--fail-on", "error", "--suppress-tags", "statically-linked-binary,service-file-is-not-a-file", core, compat)
}

func TestRPM(t *testing.T) {
	core, compat := newest(t, "quorate-[0-9]*.x86_64.rpm"), newest(t, "quorate-compat-*.rpm")
	root := t.TempDir()
	run(t, "rpm", "--root", root, "--install", "--nodeps", "--noscripts", core, compat)
	run(t, filepath.Join(root, "usr/sbin/crm_mon"), "--version")
	run(t, filepath.Join(root, "usr/libexec/pacemaker/pacemaker-fenced"), "metadata")
}

func TestTarballAndChecksums(t *testing.T) {
	run(t, "sh", "-ec", `tar -xf "$0" --strip-components=1; sbin/crm_mon --version; cd "${0%/*}"; sha256sum -c SHA256SUMS`, newest(t, "quorate-*-amd64.tar.gz"))
}

// scratchSystem turns new namespaces into a disposable copy of this machine, without network.
const scratchSystem = `
mount -t tmpfs tmpfs "$PWD"; cd "$PWD"
for d in usr etc var; do
	mkdir $d $d.work
	mount -t overlay -o lowerdir=/$d,upperdir=$d,workdir=$d.work overlay /$d
done
mount -t tmpfs tmpfs /run
export PATH=/usr/sbin:/usr/bin HOME=$PWD DEBIAN_FRONTEND=noninteractive
rm -f /var/lib/man-db/auto-update /var/lib/dpkg/lock*
hostname n1
ip link set lo up; ip link add eth0 up type veth peer eth1; ip link set eth1 up; ip addr add 192.0.2.1/24 dev eth0
`

func onScratchSystem(t *testing.T, script string) string {
	t.Helper()
	core, compat := debs(t)
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: dpkg needs root")
	}
	return run(t, "unshare", "--mount", "--net", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", scratchSystem+script, "sh", core, compat)
}

// quorate installs beside whatever cluster software is here; quorate-compat replaces it
// and leaves its clients working.
func TestClients(t *testing.T) {
	t.Parallel()
	needs(t, "pcs", "crm")
	out := onScratchSystem(t, `
dpkg -i "$1"
apt-get install -y -qq --no-install-recommends "$2"
printf 'node n1\nbcast eth0\nkeepalive 500ms\ndeadtime 5\ninitdead 10\ncrm yes\n' >/etc/ha.d/ha.cf
printf 'auth 1\n1 sha256 lab-only-key-0123456789\n' | install -m 0600 /dev/stdin /etc/ha.d/authkeys
QUORATE_TEST_RESET=/dev/null quorate run &
timeout 60 sh -c 'until crm_mon -1 | grep -q Online; do sleep 0.2; done'
crm_mon -1 | grep 'test hook QUORATE_TEST_RESET'
pcs status
crm status
pcs resource create d ocf:quorate:Dummy
pcs constraint location d prefers n1
dpkg -r --force-depends quorate-compat
test ! -e /etc/corosync/corosync.conf`)
	if strings.Count(out, "Online: [ n1 ]") != 2 {
		t.Error(out)
	}
}

func TestDemo(t *testing.T) {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: QUORATE_LONG=1 runs the demo from the package and from a clone")
	}
	t.Run("package", func(t *testing.T) { onScratchSystem(t, `dpkg -i "$1"; quorate demo`) })
	t.Run("clone", func(t *testing.T) {
		top, err := filepath.Abs("../../..")
		if err != nil {
			t.Fatal(err)
		}
		run(t, "sh", "-exc", `git clone -q "file://$0" src; commit=$(git -C src rev-parse --short=7 HEAD)
GOBIN=$PWD go install -C src -buildvcs=auto ./cmd/quorate; rm -rf src
./quorate --version | grep "+$commit"; ./quorate demo`, top)
	})
}
