package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
)

func TestEditedFiles(t *testing.T) {
	const original = "node a b\nbcast eth0\ncrm yes\n"
	dir := t.TempDir()
	inspect := func(node, text string) (*hacf.Config, *Inspection) {
		for name, text := range map[string]string{"ha.cf": text, "authkeys": "auth 1\n1 sha1 0123456789abcdef\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		in := inspector{Host{Name: node, ConfigDir: dir}, &Inspection{Node: node, Files: map[string]string{}}}
		return in.hacf(), in.Inspection
	}
	running, a := inspect("a", original)
	inspect("a", "# a remark\n"+original)
	if found := NextStart("a", dir, running); len(found) > 0 {
		t.Errorf("nothing has changed: %+v", found)
	}
	_, b := inspect("b", "udpport 695\nenv TOKEN=s3cret\nping 192.0.2.1\n"+original)
	if got := fmt.Sprint(NextStart("a", dir, running)); !strings.Contains(got, "env, ping, udpport is 695 (was 694)") || strings.Contains(got, "s3cret") {
		t.Error(got)
	}
	var merged finding.List
	if Merge(&merged, []*Inspection{a, b}); !strings.Contains(fmt.Sprint(merged), "ping (a's version on a; b's version on b), udpport (694 on a; 695 on b)") {
		t.Error(merged)
	}
	if err := os.Chmod(filepath.Join(dir, "authkeys"), 0o644); err != nil {
		t.Fatal(err)
	}
	if found := NextStart("a", dir, running); found.State() != finding.Degraded {
		t.Errorf("readable authkeys: %+v", found)
	}
}

const refusedLogin = "x [1] FATAL:  could not connect to the primary server: FATAL:  password authentication failed\nx [2] FATAL:  invalid connection string password=x\n"

func TestReplicationError(t *testing.T) {
	if got := replicationError(refusedLogin); got != "could not connect to the primary server: FATAL: password authentication failed" {
		t.Error(got)
	}
	if got := replicationError(refusedLogin + "x [3] LOG:  started streaming WAL from primary\n"); got != "" {
		t.Errorf("after the repair: %s", got)
	}
	if got := replicationError(refusedLogin + "x [3] LOG:  received fast shutdown request\n"); got != "" {
		t.Errorf("after a stop: %s", got)
	}
}

func FuzzQuotations(f *testing.F) {
	f.Add(refusedLogin)
	f.Fuzz(func(t *testing.T, text string) {
		if why := replicationError(text); strings.Contains(why, "\n") {
			t.Errorf("%q has several lines", why)
		}
	})
}
