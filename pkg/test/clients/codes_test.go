package clients

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestExitCodes has every exit code that clients decide by from a command line that makes
// it, on a file; "-" before a line stands for no file and no daemon either.
func TestExitCodes(t *testing.T) {
	data, err := os.ReadFile("testdata/rich.xml")
	if err != nil {
		t.Fatal(err)
	}
	rules, err := filepath.Abs("testdata/rules.xml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	for _, c := range []struct {
		code int
		line string
	}{
		{0, "crm_resource -L"},
		{0, "crm_diff -o CIB -n CIB"},
		{1, "crm_diff -o CIB -n RULES"},
		{2, "crm_resource -M -r cd:0"},
		{3, "crm_resource --digests -r g -N n1"},
		{4, "crm_ticket -t tA -D granted"},
		{6, "crm_resource --validate --class ocf --provider quorate --agent IPaddr"},
		{64, "crm_resource --no-such-option"},
		{64, "crm_diff -o CIB -n CIB more"},
		{65, "crm_diff -o CIB -N <"},
		{66, "crm_simulate -x /nosuch"},
		{68, "crm_node -N 77"},
		{76, "cibadmin -M -X <cib~crm_feature_set='9.0.0'/>"},
		{78, "crm_verify -X <cib/>"},
		{102, "-crm_resource -L"},
		{102, "-crm_mon -1"},
		{102, "-crmadmin -D"},
		{102, "-attrd_updater -Q -n a"},
		{103, "cibadmin -R -X <cib~epoch='1'~num_updates='0'~admin_epoch='0'><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>"},
		{105, "crm_attribute -G -n nope"},
		{105, "crm_resource -W -r nope"},
		{105, "cibadmin -Q --xpath //nope"},
		{107, "crm_resource --force-promote -r m"},
		{108, "cibadmin -C -o resources -X <primitive~id='d1'~class='ocf'~provider='pacemaker'~type='Dummy'/>"},
		{110, "crm_rule -c -r cli-prefer-rule-t1"},
		{124, "crm_resource --wait -T 1"},
	} {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		line, none := strings.CutPrefix(c.line, "-")
		args := fields(strings.NewReplacer("CIB", file, "RULES", rules).Replace(line))
		for i, a := range args {
			args[i] = strings.ReplaceAll(a, "~", " ")
		}
		if none {
			args = append([]string{"env", "-u", "CIB_file", "HA_RUNDIR=" + t.TempDir(), filepath.Join(tools, args[0])}, args[1:]...)
			if o := run(t, "/usr/bin", file, args, ""); o.Code != c.code {
				t.Errorf("%s: exit code %d, want %d\n%s%s", line, o.Code, c.code, o.Stdout, o.Stderr)
			}
			continue
		}
		if o := run(t, tools, file, args, ""); o.Code != c.code {
			t.Errorf("%s: exit code %d, want %d\n%s%s", line, o.Code, c.code, o.Stdout, o.Stderr)
		}
	}
}
