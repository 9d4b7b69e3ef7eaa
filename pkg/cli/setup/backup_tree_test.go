package setup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

const withoutCRM = "node a b\nbcast eth0\ncrm no\n"

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// describe returns type, mode, owner and link target of everything in a directory.
func describe(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		must(t, err)
		fi, err := d.Info()
		must(t, err)
		to, _ := os.Readlink(filepath.Join(dir, name))
		all[name] = strings.TrimSpace(fmt.Sprintf("%v %d:%d %s", fi.Mode(), ownerOf(fi).user.id, ownerOf(fi).group.id, to))
		return nil
	}))
	return all
}

func restored(t *testing.T, dir string, files ...archivedFile) (code int, said string) {
	b, err := (&archive{manifest: manifest{Format: format, Owners: true}, files: files}).encode()
	must(t, err)
	code, out, errs := offline(dir, NewRestore, b, "-")
	return code, out + errs
}

func TestOwnersModesAndLinksSurvive(t *testing.T) {
	from := t.TempDir()
	etc := from + "/etc"
	must(t, os.MkdirAll(etc+"/private/empty", 0o700), os.Chmod(etc, 0o751), os.Chmod(etc+"/private/empty", 0o770|fs.ModeSetgid),
		os.WriteFile(etc+"/ha.cf", []byte(withoutCRM), 0o644), os.WriteFile(etc+"/private/pw", []byte("secret"), 0o644),
		os.Symlink("private/pw", etc+"/alias"), os.Symlink("private", etc+"/dir"), os.Symlink("/no/such", etc+"/dangling"))
	if os.Geteuid() == 0 {
		must(t, os.Chown(etc+"/private", 65534, 65534), os.Chown(etc+"/private/pw", 54321, 54322), os.Lchown(etc+"/alias", 65534, 0))
	}
	_, saved, _ := offline(from, NewBackup, nil, "-")
	for _, prepared := range []bool{false, true} {
		to := t.TempDir()
		if prepared { // as a package leaves it
			must(t, os.MkdirAll(to+"/etc/private", 0o755))
		}
		before := describe(t, to)
		if code, _, errs := offline(to, NewRestore, []byte(saved), "-n", "-"); code != 0 || !maps.Equal(before, describe(t, to)) {
			t.Errorf("the dry run ends with %d and leaves %v: %s", code, describe(t, to), errs)
		}
		code, _, errs := offline(to, NewRestore, []byte(saved), "-")
		if want, got := describe(t, etc), describe(t, to+"/etc"); code != 0 || !maps.Equal(want, got) {
			t.Errorf("exit code %d: %s\nwant %v\ngot  %v", code, errs, want, got)
		}
	}
}

func TestOwnersGoByName(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can give a file to another account")
	}
	dir := t.TempDir()
	stranger := account{65534, "no-such-account"}
	code, said := restored(t, dir,
		archivedFile{name: "known", mode: 0o640, owner: &owner{account{77, "nobody"}, account{78, "root"}}},
		archivedFile{name: "unknown", mode: 0o750 | fs.ModeSetuid, owner: &owner{stranger, stranger}})
	got := describe(t, dir+"/etc")
	if code != 0 || got["known"] != "-rw-r----- 65534:0" || got["unknown"] != "-rwx------ 0:0" || !strings.Contains(said, stranger.name) {
		t.Errorf("%v after %s", got, said)
	}
}

func TestUnknownModeIsPrivate(t *testing.T) {
	dir := t.TempDir()
	offline(dir, NewRestore, sample(t), "-")
	if got := describe(t, dir+"/etc"); !strings.HasPrefix(got["resource.d"], "drwx------") || !strings.HasPrefix(got["resource.d/app"], "-rwxr-xr-x") {
		t.Error(got)
	}
}

func TestLinkWithoutItsTargetBecomesAPrivateFile(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	must(t, os.Mkdir(from+"/etc", 0o755), os.WriteFile(from+"/real", []byte(withoutCRM), 0o644), os.Symlink("../real", from+"/etc/ha.cf"))
	_, saved, _ := offline(from, NewBackup, nil, "-")
	offline(to, NewRestore, []byte(saved), "-")
	if got := describe(t, to+"/etc"); !strings.HasPrefix(got["ha.cf"], "-rw-------") || !holds(to+"/etc/ha.cf", []byte(withoutCRM)) {
		t.Error(got)
	}
}

func TestRestoreFollowsNoLink(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	link, below := archivedFile{name: "d", mode: fs.ModeSymlink | 0o777, link: outside}, archivedFile{name: "d/x", mode: 0o644}
	if code, said := restored(t, dir, link, below); code != exitcode.DataErr {
		t.Errorf("exit code %d: %s", code, said)
	}
	restored(t, dir, link)
	restored(t, dir, below)
	if got := describe(t, outside); len(got) != 1 {
		t.Error(got)
	}
}

func TestBombIsRefusedByItsHeader(t *testing.T) {
	for name, size := range map[string]int64{historyName: maxArchive + 1, configPrefix + "x": maxConfigFile + 1, manifestName: maxConfigFile} {
		var b bytes.Buffer
		zw := gzip.NewWriter(&b)
		must(t, tar.NewWriter(zw).WriteHeader(&tar.Header{Name: name, Size: size}), zw.Close())
		if _, err := decode(&b, "bomb"); err == nil || errors.Is(err, errTooLarge) != (name == historyName) || strings.Contains(err.Error(), "incomplete") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
