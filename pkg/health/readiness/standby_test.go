package readiness

import (
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

func TestSettingsAreNamedAndValuesAreNot(t *testing.T) {
	for _, c := range []struct{ family, text, want string }{
		{"pgsql", "port=5433 # x\nshared_preload_libraries = 'secret'", "port shared_preload_libraries"},
		{"mysql", "[mysqld]\nskip-networking\ninnodb_force_recovery=1", "innodb_force_recovery skip_networking"},
		{"nginx", "map $key $ok {\nsecret 1;\n}\nproxy_set_header Key\n secret x;\nlisten 80;", "listen map proxy_set_header"},
		{"apache", "SetEnv KEY \\\n secret x\nListen 80", "Listen SetEnv"},
		{"postfix", "smtp_sasl_password_maps =\n secret x", "smtp_sasl_password_maps"},
		{"", "export KEY=\"a\nsecret=\n\"\nsecret\nB2='\nsecret='\nCONFIG=/x", "CONFIG KEY"},
	} {
		lines := map[string]string{}
		settingLines(lines, c.text, c.family)
		if got := strings.Join(slices.Sorted(maps.Keys(lines)), " "); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

func TestNamedPaths(t *testing.T) {
	_, _, dir := scene{files: map[string]string{"open/index.html": "", "closed/index.html": "", "private/index.html": "", "key": "", "conf": `user nobody;
root DIR/open; root DIR/closed; alias DIR/private; auth_basic_user_file DIR/gone; ssl_certificate_key DIR/key;
access_log DIR/log; location DIR/url {} root DIR/disk/www; root DIR/$host;`}}.build(t)
	for name, mode := range map[string]os.FileMode{"..": 0o755, ".": 0o755, "closed": 0o700, "private/index.html": 0o600, "key": 0o600} {
		if err := os.Chmod(filepath.Join(dir, name), mode); err != nil {
			t.Fatal(err)
		}
	}
	defer func(dirs []string) { transientDirs = dirs }(transientDirs)
	transientDirs = nil // among which is that of the test
	c := checkOn("10.0.0.1", "nginx", nil, &resource{directory: dir + "/disk"})
	c.describePaths(c.readTree(dir+"/conf"), "nginx")
	for name, want := range map[string]string{"open": "usable", "open/index.html": "usable", "key": "usable", "closed": "permissions", "private/index.html": "permissions",
		"gone": "content-missing", "log": "", "url": "", "disk/www": "", "$host": ""} {
		key := c.keyed(dir + "/" + name)
		got := string(c.Setup.Unusable[key].Cause)
		if slices.Contains(c.Setup.Usable, key) {
			got = "usable"
		}
		if got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestInitScriptThatSucceedsAtEverything(t *testing.T) {
	script := func(defaults string) scene {
		return scene{resources: primitive("hp", "lsb:DIR/init"), files: map[string]string{"default": defaults, "conf": "", "init": `#!/bin/sh
NAME=conf
CONFIG=DIR/${NAME}
if [ -e DIR/default ]; then
	. DIR/default
fi
test -f "$CONFIG" || exit 0
exit 3`}}
	}
	faults{
		"healthy":         {script("#CONFIG=DIR/old"), "?hp:not-checkable", ""},
		"stale":           {script("CONFIG=DIR/old"), "hp:file-missing", "old does not exist"},
		"conditional":     {script("if false; then\n CONFIG=DIR/old\nfi"), "?hp:not-checkable", ""},
		"needs the shell": {script("CONFIG=$(echo DIR/conf)"), "?hp:not-checkable", ""},
	}.run(t)
}

func TestMariaDBThatWouldRefuseWrites(t *testing.T) {
	for option, value := range map[string]string{"read-only": "1", "innodb-force-recovery": "4", "loose-super-read-only": "ON"} {
		standby, replica, off := checkOn("10.0.0.1", "mysql", nil), checkOn("10.0.0.1", "mysql", nil), checkOn("10.0.0.1", "mysql", nil)
		replica.role.promotable = true
		standby.expectWrites(map[string]string{option: value})
		replica.expectWrites(map[string]string{option: value})
		off.expectWrites(map[string]string{option: "OFF"})
		if len(standby.doubts) != 1 || !strings.Contains(standby.doubts[0].Text, strings.ReplaceAll(strings.TrimPrefix(option, "loose-"), "-", "_")) || len(replica.doubts)+len(off.doubts) > 0 {
			t.Errorf("%s: got %v, %v, %v", option, standby.doubts, replica.doubts, off.doubts)
		}
	}
}

func TestPasswordFile(t *testing.T) {
	for name, c := range map[string]struct {
		mode         os.FileMode
		method, says string
		hasPassword  bool
	}{
		"private":       {0o600, "md5", "", false},
		"public":        {0o644, "md5", "mode 0644", false},
		"not asked for": {0o644, "trust", "", false},
		"not needed":    {0o644, "md5", "", true},
	} {
		_, _, dir := scene{files: map[string]string{"pass": ""}}.build(t)
		if err := os.Chmod(dir+"/pass", c.mode); err != nil {
			t.Fatal(err)
		}
		x := checkOn("10.0.0.1", "pgsqlms", nil)
		x.judgePassFile(postgresState{User: "r", HasPassword: c.hasPassword, Rules: []hbaRule{{Type: "host", Address: "all", Method: c.method, Users: []string{"r"}}}},
			dir+"/pass", account{"postgres", &syscall.Credential{}})
		if (len(x.Found) == 0) != (c.says == "") || len(x.Found) > 0 && !strings.Contains(x.Found[0].Text, c.says) {
			t.Errorf("%s: got %v", name, x.Found)
		}
	}
}

func TestRouteThatDiscards(t *testing.T) {
	runtime.LockOSThread() // for good, so that the thread ends with its namespace
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skip("SKIPPED: no right to make a network namespace")
	}
	for host, kind := range map[string]int{"192.0.2.1": unix.RTN_BLACKHOLE, "192.0.2.2": unix.RTN_UNREACHABLE, "192.0.2.3": unix.RTN_PROHIBIT} {
		to, _ := netlink.ParseIPNet(host + "/32")
		if c := checkOn("10.0.0.1", "redis", nil); c.cutOff(host) {
			t.Errorf("without the route: %v", c.Obstacles)
		} else if err := netlink.RouteAdd(&netlink.Route{Dst: to, Type: kind}); err != nil {
			t.Fatal(err)
		} else if !c.cutOff(host) || !strings.Contains(c.Obstacles[0].Text, "route keeps it from the primary "+host) {
			t.Errorf("%s: got %v", host, c.Obstacles)
		}
	}
}

// /proc/self shows the namespaces of the first thread, which cannot end, so no test may run on it.
func init() { runtime.LockOSThread() }

func TestDocumentRootOfDebiansApache(t *testing.T) {
	const config, root = "/etc/apache2/apache2.conf", "/var/www/html"
	if !exists(config) {
		t.Skip("SKIPPED: apache2 is not installed")
	}
	if !isolate(t) {
		return
	}
	succeeds(t, "mount", "-t", "tmpfs", "-o", "mode=700", "none", root)
	c := checkOn("10.0.0.1", "apache2", nil)
	if c.describePaths(c.readTree(config), "apache"); c.Setup.Unusable[c.keyed(root)].Cause != "permissions" {
		t.Errorf("unusable are only %v", c.Setup.Unusable)
	}
}
