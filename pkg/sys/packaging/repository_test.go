package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func source(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func needs(t *testing.T, programs ...string) {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("SKIPPED: %v", err)
		}
	}
}

// served signs a copy of the packages with a new key, and serves that on loopback.
const served = `
mkdir www; cp "$1" "$2" "${1%/*}"/*.rpm www
gpg -q --batch --passphrase '' --quick-generate-key test@quorate.example rsa2048 sign
SIGNING_KEY=test@quorate.example "$REPOSITORY" www
python3 -m http.server -b 127.0.0.1 -d www 80 2>/dev/null &
curl -fsS --retry 60 --retry-delay 1 --retry-connrefused -o key.asc http://127.0.0.1/signing-key.asc
(cd www; gpg --verify SHA256SUMS.asc; sha256sum --quiet -c SHA256SUMS)
`

func TestAptRepository(t *testing.T) {
	t.Parallel()
	needs(t, "apt-ftparchive", "createrepo_c", "rpmsign", "gpg", "python3")
	onScratchSystem(t, "REPOSITORY="+source(t, "repository.sh")+served+`
rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*
echo 'deb http://127.0.0.1/ ./' >/etc/apt/sources.list
if apt-get update; then echo 'accepted without the key'; exit 1; fi
install -D -m 0644 key.asc /etc/apt/keyrings/quorate.asc
echo 'deb [signed-by=/etc/apt/keyrings/quorate.asc] http://127.0.0.1/ ./' >/etc/apt/sources.list
apt-get update --error-on=any
apt-get install -y -qq --no-install-recommends quorate
quorate --version
"$REPOSITORY" www
if apt-get update --error-on=any; then echo 'an old signature is still served'; exit 1; fi`)
}

// The scripts of the packages do not run, for the root has no shell. The package "client" requires what pcs 0.12 does.
func TestDnfRepository(t *testing.T) {
	t.Parallel()
	needs(t, "apt-ftparchive", "createrepo_c", "rpmsign", "rpmbuild", "gpg", "python3", "dnf")
	onScratchSystem(t, "REPOSITORY="+source(t, "repository.sh")+served+`
printf '%s\n' 'Name: client' 'Version: 1' 'Release: 1' 'Summary: -' 'License: -' 'BuildArch: noarch' 'Provides: /bin/sh' \
	'Requires: pacemaker-cli >= 3.0.0, pcmk-cluster-manager >= 3.0.0, corosync >= 3.0' %description %files >client.spec
rpmbuild --quiet -bb client.spec
mkdir repos
printf '%s\n' '[quorate]' name=Quorate baseurl=http://127.0.0.1/ gpgcheck=1 repo_gpgcheck=1 gpgkey=http://127.0.0.1/signing-key.asc >repos/quorate.repo
dnf -y --installroot="$PWD/root" --releasever=10 --setopt=reposdir="$PWD/repos" --setopt=tsflags=noscripts install rpmbuild/RPMS/noarch/client-*.rpm
root/usr/sbin/crm_mon --version`)
}

func TestMissingToolIsNamed(t *testing.T) {
	dist, path := t.TempDir(), t.TempDir()
	for _, name := range []string{"rm", "sha256sum"} {
		program, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(program, filepath.Join(path, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"quorate.deb", "quorate.rpm"} {
		if err := os.WriteFile(filepath.Join(dist, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for key, want := range map[string][]string{"": {"install apt-utils", "install createrepo-c"}, "release": {"install gnupg"}} {
		cmd := exec.Command("./repository.sh", dist)
		cmd.Env = []string{"PATH=" + path, "SIGNING_KEY=" + key}
		out, err := cmd.CombinedOutput()
		for _, text := range want {
			if !strings.Contains(string(out), text) || (err != nil) != (key != "") {
				t.Errorf("with the key %q: want %q, and a failure only with a key: %v\n%s", key, text, err, out)
			}
		}
	}
}

// The role comes from the unpacked package, by Ansible's default path, and installs the package's own file.
func TestRoleInstallsAPackageFile(t *testing.T) {
	t.Parallel()
	needs(t, "/usr/bin/ansible-playbook")
	out := onScratchSystem(t, `
dpkg-deb -x "$1" unpacked; cp -r unpacked/usr/share/ansible /usr/share; cp unpacked/usr/share/doc/quorate/examples/ansible/playbook.yml "$1" .
printf '[cluster]\nn1 ansible_connection=local ansible_python_interpreter=/usr/bin/python3 quorate_package=%s\n' "${1##*/}" >inventory
play() { LANG=C.UTF-8 ansible-playbook -i inventory --tags quorate_install playbook.yml "$@"; }
play --check; test ! -e /usr/bin/quorate
play; quorate --version
play`)
	if recaps := strings.Split(out, "PLAY RECAP"); !strings.Contains(recaps[len(recaps)-1], "changed=0") {
		t.Errorf("the second run has changed something:\n%s", out)
	}
}
