package procfs

import (
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const stat = "12 (a) Z (b) S 1 13 14 0 -1 4194560 1 0 0 0 3 4 5 6 20 0 1 0 4711 0 0\n"

func TestStat(t *testing.T) {
	want := Stat{PID: 12, PPID: 1, PGID: 13, Session: 14, Name: "a) Z (b", State: "S", CPU: 70 * time.Millisecond, ChildrenCPU: 110 * time.Millisecond, StartTime: 4711}
	if got, err := parseStat(stat); got != want {
		t.Errorf("%+v, %v", got, err)
	}
	for _, c := range []struct{ state, threads, want string }{{"Z", "1", "Z"}, {"X", "0", "Z"}, {"Z", "2", "S"}, {"T", "2", "T"}} {
		if got, _ := parseStat(strings.NewReplacer(" S ", " "+c.state+" ", " 1 0 4711", " "+c.threads+" 0 4711").Replace(stat)); got.State != c.want {
			t.Errorf("%+v: %q", c, got.State)
		}
	}
}

func TestChild(t *testing.T) {
	child := exec.Command("sh", "-c", "echo; read line", "a b", "")
	input, _ := child.StdinPipe()
	output, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer child.Wait()
	defer input.Close()
	output.Read(make([]byte, 1))
	pid := child.Process.Pid
	p, err := ReadStat(pid)
	if err != nil || !p.Runs() || Name(pid) != "sh" || StatusNumber(pid, "PPid") != os.Getpid() || StatusNumber(pid, "VmSize") == 0 || !slices.Equal(Args(pid), child.Args) {
		t.Errorf("%+v, %v, %q", p, err, Args(pid))
	}
	if !slices.ContainsFunc(Stats(), p.Same) || len(Threads(pid)) != 1 {
		t.Error("it is not listed")
	}
	input.Close()
	for unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	if p.Runs() || !Ended(pid) || Args(pid) != nil {
		t.Error("a zombie runs")
	}
}

func TestMounts(t *testing.T) {
	for written, dir := range map[string]string{`/a\040b`: "/a b", `/a\134040`: `/a\040`, "/a\u3000b": "/a\u3000b", "/a\u00a0b": "/a\u00a0b", "/a\rb": "/a\rb"} {
		got := ParseMounts("30 1 0:9 /x " + written + " rw shared:1 - nfs host:" + written + " ro\n")
		want := []Mount{{ID: "30", Parent: "1", Device: "0:9", Root: "/x", Dir: dir, Type: "nfs", Source: "host:" + dir, Options: "rw,ro", Tags: []string{"shared:1"}}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v", written, got)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add(stat)
	f.Add(`30 1 0:9 / /a\040b rw - tmpfs  rw`)
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parseStat(text); err == nil && !strings.Contains(text, "("+p.Name+")") {
			t.Errorf("the name %q is made up", p.Name)
		}
		for _, m := range ParseMounts(text) {
			if !strings.Contains(text, `\`) && !strings.Contains(text, m.Dir) {
				t.Errorf("the directory %q is made up", m.Dir)
			}
		}
	})
}
