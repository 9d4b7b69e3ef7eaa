package lvsimport

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/lvs"
)

// imported reads a file as root on its own machine would.
func imported(t *testing.T, text string) *Plan {
	t.Helper()
	p, err := convert(newReader("n1"), "k.conf", text, Host{Node: "n1", Own: true})
	mustApply(t, p, err)
	return p
}

func instanceWith(body string) string {
	return "vrrp_instance web {\ninterface eth0\nvirtual_ipaddress {\n192.0.2.1/24\n}\n" + body + "\n}\n"
}

func tracking(script string) string {
	return "global_defs {\nscript_user root\n}\nvrrp_script s {\nscript " + script + "\n}\n" + instanceWith("track_script {\ns\n}")
}

func notesOf(p *Plan, fate Fate) string {
	return fmt.Sprint(slices.DeleteFunc(slices.Clone(p.Notes), func(n Note) bool { return n.Fate != fate }))
}

func writeScript(t *testing.T, text string, mode os.FileMode) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(file, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	return file
}

// The arguments are those that keepalived 2.2.7 gave for these lines.
func TestScriptsGetTheArgumentsOfKeepalived(t *testing.T) {
	program := writeScript(t, "#!/bin/sh\nfor a; do printf '[%s]' \"$a\"; done\n", 0o755)
	for line, want := range map[string]string{
		`"P a&b | x > y ; $HOME *"`:  "[a&b][|][x][>][y][;][$HOME][*]",
		`"P 'a b' \"c d\" e\ f"`:     "[a b][c d][e][f]",
		`P a b`:                      "",
		`"P" x`:                      "",
		`'P "a b" c'`:                "[a b][c]",
		`"P a\tb \x41 \101 x\\\\y"`:  `[a][b][A][A][x\y]`,
		`"P a#b !c '' d #e"`:         "[a#b][!c][][d][#e]",
		`"P a'b c'd 'x\ty' 'p\\tq'"`: "[ab cd][x\ty][p\tq]",
	} {
		line = strings.Replace(line, "P", program, 1)
		check, err := lvs.ParseLocalCheck(imported(t, tracking(line)).Groups[0].Tracks[0].asCheck())
		if err != nil {
			t.Fatal(line, err)
		}
		if got, err := exec.Command("/bin/sh", "-c", check.Command).Output(); string(got) != want || err != nil {
			t.Errorf("script %s: %s (%v), want %s", line, got, err, want)
		}
		if !strings.HasSuffix(line, `"`) {
			continue
		}
		words, _ := lvs.Words(imported(t, "global_defs {\nscript_user root\n}\n"+instanceWith("notify_master "+line)).Groups[0].Notify.Meta[0].Value)
		if got, err := exec.Command(words[0], words[1:]...).Output(); string(got) != want || err != nil {
			t.Errorf("notify_master %s: %s (%v), want %s", line, got, err, want)
		}
	}
}

func TestScriptRunsAsItsUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can change the user")
	}
	words, _ := lvs.Words(imported(t, instanceWith(`notify "sh -c 'echo $(id -un) $*' name" nobody`)).Groups[0].Notify.Meta[0].Value)
	if got, err := exec.Command(words[0], append(words[1:], "MASTER")...).CombinedOutput(); string(got) != "nobody INSTANCE web MASTER\n" {
		t.Errorf("%q: %s (%v)", words, got, err)
	}
}

func TestScriptsThatKeepalivedDisables(t *testing.T) {
	open := writeScript(t, "#!/bin/sh\n", 0o755)
	if err := os.Chmod(open, 0o777); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		tracking("/no/such"):                                          "not installed",
		tracking(`"exit 1"`):                                          "not installed",
		tracking(writeScript(t, "#!/bin/sh\n", 0o644)):                "not executable",
		tracking(writeScript(t, "#!/bin/sh\r\n", 0o755)):              "CRLF",
		tracking("/bin/true\nuser nobody-at-all"):                     "does not exist",
		instanceWith("notify_master /bin/true an-argument"):           "inside its quotes",
		"global_defs {\nenable_script_security\n}\n" + tracking(open): "others may write",
	} {
		p := imported(t, text)
		if g, notes := p.Groups[0], notesOf(p, Warning); len(g.Tracks)+len(g.Notify.Meta) > 0 || !strings.Contains(notes, want) {
			t.Errorf("%s: %v, %s", text, g.Describe(), notes)
		}
		// What is missing here may exist on the node of the file.
		p, _ = fromText(text)
		if g, notes := p.Groups[0], notesOf(p, Warning); len(g.Tracks)+len(g.Notify.Meta) == 0 || !strings.Contains(notes, want) {
			t.Errorf("from another node, %s: %v, %s", text, g.Describe(), notes)
		}
	}
}

func TestScriptsThatControlKeepalived(t *testing.T) {
	for line, want := range map[string]bool{
		"systemctl stop keepalived": true, "sudo /bin/systemctl --no-block restart nginx keepalived.service": true, "service keepalived stop": true,
		"/etc/init.d/keepalived stop": true, "killall keepalived": true, "pkill -9 keepalived; exit": true, "kill $(cat /run/keepalived.pid)": true,
		"kill `pidof keepalived`": true, "ps ax | grep keepalived | cut -c1-5 | xargs kill": true,
		"# systemctl stop keepalived": false, "killall -0 keepalived": false, "systemctl is-active keepalived": false,
		"systemctl stop nginx; logger -t keepalived stopped": false, "pkill nginx 2>/var/log/keepalived.log": false,
	} {
		file := writeScript(t, "#!/bin/sh\n"+line+"\n", 0o755)
		for _, command := range []string{file, `"/bin/sh ` + file + `"`} {
			if notes := notesOf(imported(t, tracking(command)), Unsafe); strings.Contains(notes, "line 2 of "+file+" starts or stops") != want {
				t.Errorf("%s in %s: %s", line, command, notes)
			}
		}
	}
}

func TestChecksThatLookForKeepalivedAreLeftOut(t *testing.T) {
	leftOut := func(text, where string, want bool) {
		t.Helper()
		p := imported(t, text)
		fate := Warning // nothing else is lost
		if strings.HasPrefix(where, "line") {
			fate = Unsafe
		}
		if notes := notesOf(p, fate); strings.Contains(notes, where+" looks for keepalived") != want || (len(p.Groups[0].Tracks) == 0) != want {
			t.Errorf("%s: %v, %s", text, p.Groups[0].Describe(), notes)
		}
	}
	for line, want := range map[string]bool{
		"killall -0 keepalived": true, "pidof nginx && /bin/pidof keepalived >/dev/null": true, "pgrep -x 'keepalived'": true, "pkill -0 keepalived": true,
		"systemctl is-active --quiet keepalived.service": true, "service keepalived status": true, "kill -0 $(cat /run/keepalived.pid)": true,
		"[ $(ps -C keepalived --no-header | wc -l) -gt 0 ]": true, "ps ax | grep -v grep | grep [k]eepalived": true, "test -e /var/run/keepalived.pid": true,
		`NAME="keepalived"; pgrep -f /usr/sbin/${NAME}`: true, "pidof nginx || systemctl stop keepalived; pidof keepalived": true,
		"# pidof keepalived": false, "pidof nginx # for keepalived": false, "pidof nginx || logger -t keepalived down": false, "pidof nginx >>/var/log/keepalived.log": false,
		"pgrep -f /etc/keepalived/helper": false, "pgrep keepalived-exporter": false, "pidof nginx || kill $(pidof keepalived)": false, "TAG=keepalived; pidof $1": false,
	} {
		file := writeScript(t, "#!/bin/sh\n"+line+"\n", 0o755)
		leftOut(tracking(file), "line 2 of "+file, want)
	}
	leftOut(tracking(`"/bin/sh -c 'pidof keepalived'"`), "the command", true)
	file := writeScript(t, "#!/bin/sh\nname=$1\npidof \"$name\"\n", 0o755)
	leftOut(tracking(`"`+file+` keepalived"`), "line 3 of "+file, true)
	leftOut(tracking(`"`+file+` nginx"`), "", false)
	for process, want := range map[string]bool{"keepalived": true, "/usr/sbin/keepalived --dont-fork": true, "keepalived\nquorum_max 0": false, "nginx": false} {
		leftOut("vrrp_track_process p {\nprocess "+process+"\n}\n"+instanceWith("track_process {\np\n}"), "", want)
	}
	p := imported(t, instanceWith(`notify_master "`+file+` keepalived"`))
	if notes := notesOf(p, Warning); len(p.Groups[0].Notify.Meta) == 0 || !strings.Contains(notes, "looks for keepalived") {
		t.Errorf("a notify script is named and kept: %v, %s", p.Groups[0].Describe(), notes)
	}
}

func FuzzScriptWords(f *testing.F) {
	f.Add(`"/bin/echo 'a b' \"c\" \x41 \101 \cI ''"`)
	f.Fuzz(func(t *testing.T, written string) {
		words, err := scriptWords(written)
		if err != nil {
			return
		}
		if line, err := lvs.Words((&command{words: words, user: "root"}).line()); err != nil || !filepath.IsAbs(line[0]) {
			t.Errorf("%q: %q, %v", words, line, err)
		}
	})
}
