package vm

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == lab.InitArg {
		os.Exit(lab.InitMain(os.Args[2:]))
	}
	if os.Getenv(TestEnv) == "" {
		fmt.Fprintln(os.Stderr, "SKIPPED ALL MACHINES of pkg/test/lab/vm: "+TestEnv+" is not set; make lab-vm sets it")
		os.Exit(m.Run())
	}
	inside, code, err := lab.Enter()
	if err != nil {
		fmt.Fprintln(os.Stderr, "SKIPPED ALL OF pkg/test/lab/vm:", err)
		os.Exit(0)
	}
	if !inside {
		os.Exit(code)
	}
	os.Exit(m.Run())
}

// context returns one that ends with the patience for a machine, which is emulated on
// a computer that may be busy.
func patience(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// boot boots a machine that ends with the test; what it has said is shown when the
// test fails.
func boot(t *testing.T, s Spec) *Machine {
	t.Helper()
	if os.Getenv(TestEnv) == "" {
		t.Skip("SKIPPED: " + TestEnv + " is not set")
	}
	if err := Need(); err != nil {
		t.Skip("SKIPPED: ", err)
	}
	m, err := Boot(patience(t), s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			b, _ := os.ReadFile(m.Console())
			t.Logf("console of %s:\n%s", m.Name(), b)
		}
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
	return m
}

func TestMachine(t *testing.T) {
	m := boot(t, Spec{Name: "alice", Loadable: []string{"softdog"}, Disk: 16, Texts: map[string]string{"/etc/motd": "hello\n"}})
	ctx := patience(t)
	r, err := m.Exec(ctx, "sh", "-c", "uname -n; cat /etc/motd; echo wrong >&2; exit 3")
	if err != nil || r.Code != 3 || string(r.Stdout) != "alice\nhello\n" || string(r.Stderr) != "wrong\n" {
		t.Errorf("%+v %v", r, err)
	}
	if _, err := m.Exec(ctx, "no-such-program"); err == nil || !strings.Contains(err.Error(), "no-such-program") {
		t.Errorf("a program that is not there: %v", err)
	}
	if r, err := m.Exec(ctx, "modprobe", "softdog"); err != nil || r.Code != 0 {
		t.Errorf("modprobe: %+v %v", r, err)
	}
	if err := m.Write(ctx, "/var/lib/kept", []byte("x"), 0o600); err != nil {
		t.Error(err)
	}
	if r, err := m.Exec(ctx, "sync"); err != nil || r.Code != 0 {
		t.Errorf("sync: %+v %v", r, err)
	}
	p, err := m.Start("sleep", "1000")
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Reset(); err != nil {
		t.Fatal(err)
	}
	if err := m.AwaitBoot(ctx, 2); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Wait(ctx); err == nil {
		t.Error("a process outlives the reset of its machine")
	}
	if r, err := m.Exec(ctx, "cat", "/var/lib/kept"); err != nil || string(r.Stdout) != "x" {
		t.Errorf("the disk after a reset: %+v %v", r, err)
	}
	if err := m.Shutdown(ctx); err != nil {
		t.Error(err)
	}
}
