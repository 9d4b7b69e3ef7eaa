package readiness

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestUnitProtectsPaths(t *testing.T) {
	for _, c := range []struct{ settings, path, want string }{
		{"", "/srv/log", ""},
		{"ProtectSystem=strict\nReadWritePaths=-/srv/a /srv/b", "/srv/log", "ProtectSystem"},
		{"ProtectSystem=strict\nReadWritePaths=-/srv/a /srv/b", "/srv/a/log", ""},
		{"ProtectSystem=strict\nReadWritePaths=/srv/%i", "/srv/a/log", ""},
		{"ProtectSystem=strict\nPrivateTmp=yes", "/tmp/log", ""},
		{"ProtectSystem=strict\nExecStart=+/bin/x", "/srv/log", ""},
		{"ProtectSystem=true", "/etc/log", ""},
		{"ProtectSystem=full", "/etc/log", "ProtectSystem"},
		{"ProtectHome=true", "/home/db", "ProtectHome"},
		{"ReadWritePaths=/srv\nReadOnlyPaths=/srv/a", "/srv/a/log", "ReadOnlyPaths"},
	} {
		u := unitSettings{}
		u.parse("[Service]\n" + c.settings)
		if got := u.protects(c.path); got != c.want {
			t.Errorf("%s under %q: got %q, want %q", c.path, c.settings, got, c.want)
		}
	}
}

func TestUnitWithPreparationNeedsEnvironmentAndLog(t *testing.T) {
	defer func(dirs []string) { unitDirs = dirs }(unitDirs)
	_, _, dir := scene{files: map[string]string{"u.service": "[Service]\nExecStartPre=/bin/true\nEnvironmentFile=DIR/gone\nReadOnlyPaths=DIR"}}.build(t)
	unitDirs = []string{dir}
	c := &check{round: &round{plan: &plan{}}, resource: &resource{}, ctx: t.Context()}
	c.checkUnit("u")
	c.needWritable("log", dir+"/log", account{})
	if got := fmt.Sprint(c.Obstacles); !strings.Contains(got, "environment file") || !strings.Contains(got, "ReadOnlyPaths") {
		t.Error(got)
	}
}

func TestAliasHasTheDropInsOfItsUnit(t *testing.T) {
	defer func(dirs []string) { unitDirs = dirs }(unitDirs)
	_, _, dir := scene{files: map[string]string{"u.service": "[Service]\nProtectSystem=strict", "u.service.d/a.conf": "[Service]\nReadWritePaths=/srv/a"}}.build(t)
	unitDirs = []string{dir}
	if err := os.Symlink("u.service", dir+"/alias.service"); err != nil {
		t.Fatal(err)
	}
	if u, _ := readUnit("alias.service"); u.protects("/srv/a") != "" || u.protects("/srv/b") == "" {
		t.Errorf("read as %v", u)
	}
}

func TestRunDirectoryThatNothingCreates(t *testing.T) {
	for settings, ok := range map[string]bool{"User=mysql": false, "User=mysql\nRuntimeDirectory=no-such": true, "User=mysql\nRuntimeDirectory=other": false, "": true} {
		c := onNodeB()
		c.unit = unitSettings{}
		c.unit.parse("[Service]\n" + settings)
		if c.needRunDirectory("socket", "/run/no-such/socket", account{}); c.ok() != ok {
			t.Errorf("%q: %v", settings, c.Obstacles)
		}
	}
}

func TestBindMountsThatMoveFiles(t *testing.T) {
	for bind, want := range map[string]bool{"/dev/log:/var/lib/haproxy/dev/log": false, "-/srv /etc:/etc:rbind": false, "/srv /srv/conf:/etc/haproxy": true} {
		if got := (unitSettings{"BindReadOnlyPaths": {bind}}).movesFiles(); got != want {
			t.Errorf("%s: %v", bind, got)
		}
	}
}

func TestConditionsOfAUnit(t *testing.T) {
	_, _, dir := scene{files: map[string]string{"there": ""}}.build(t)
	for settings, ok := range map[string]bool{
		"ConditionPathExists=DIR/there": true, "ConditionPathExists=DIR/gone": false, "AssertFileNotEmpty=DIR/gone": false,
		"ConditionPathExists=!DIR/there": false, "ConditionPathExists=!DIR/gone": true, "ConditionPathExists=|DIR/gone": true, "ConditionPathExists=DIR/%i": true,
		"ConditionPathExists=DIR/gone\nConditionHost=": true, "AssertPathExists=DIR/gone\nConditionHost=": false,
		"ConditionPathExists=DIR/gone\nRequiresMountsFor=DIR": true, "ConditionPathExists=DIR/gone\nWants=network-online.target": false,
	} {
		c, u := onNodeB(), unitSettings{}
		u.parse("[Unit]\n" + strings.ReplaceAll(settings, "DIR", dir))
		if c.needConditions(u); c.ok() != ok {
			t.Errorf("%q: %v", settings, c.Obstacles)
		}
	}
}
