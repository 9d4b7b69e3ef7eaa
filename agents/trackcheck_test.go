package agents

import (
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"
)

// tracking runs an action of a Track named like its attribute, and returns the code and the value.
func tracking(t *testing.T, dir, name, action string, params map[string]string) (rc int, value string) {
	env := Env{Instance: name, RunDir: dir, Stderr: io.Discard, Params: map[string]string{"name": name, "script": "exit 1"}, SetAttribute: func(_, v string) { value = v }}
	maps.Copy(env.Params, params)
	rc = newTrack().Run(t.Context(), action, env)
	return rc, value
}

func TestTrackChecks(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "page "+r.URL.Path) }))
	defer server.Close()
	port := strconv.Itoa(server.Listener.Addr().(*net.TCPAddr).Port)
	for _, c := range []struct {
		params map[string]string
		want   string
	}{
		{map[string]string{"check": "tcp", "port": port}, "ok"},
		{map[string]string{"check": "http", "port": port, "request": "/up", "expect": "page /up"}, "ok"},
		{map[string]string{"check": "http", "port": port, "request": "/down", "expect": "page /up"}, "failed"},
		{map[string]string{"check": "shell", "request": `test "$3" = 127.0.0.1`}, "ok"},
		{map[string]string{"check": "external", "request": "/bin/false"}, "failed"},
		{map[string]string{"check": "process", "request": "no-such-process"}, "failed"},
		{map[string]string{"check": "systemd", "request": "no-such-unit"}, "failed"},
		{map[string]string{"check": "external"}, ""},
		{map[string]string{"check": "telepathy"}, ""},
	} {
		if rc, got := tracking(t, t.TempDir(), "a", "start", c.params); got != c.want || (rc == ocfSuccess) != (c.want != "") {
			t.Errorf("%v: code %d and %q, want %q", c.params, rc, got, c.want)
		}
	}
}

func TestTrackSteady(t *testing.T) {
	dir := t.TempDir()
	timer := func(action, want string) {
		t.Helper()
		if _, got := tracking(t, dir, "timer", action, map[string]string{"check": "steady", "steady_for": "1h", "steady_of": "a"}); got != want {
			t.Fatalf("%s: %q, want %q", action, got, want)
		}
	}
	age := func(name string) {
		if err := writeState(sinceFile(&request{Env: &Env{RunDir: dir}}, name), strconv.FormatInt(int64(sinceBoot()-2*time.Hour), 10)); err != nil {
			t.Fatal(err)
		}
	}
	passes := map[string]string{"script": "true"}
	tracking(t, dir, "a", "start", passes)
	timer("start", "failed")
	age("timer")
	timer("monitor", "failed")
	age("a")
	tracking(t, dir, "a", "monitor", passes)
	timer("monitor", "ok")

	tracking(t, dir, "a", "monitor", nil) // a failure between two looks of the timer counts
	tracking(t, dir, "a", "monitor", passes)
	timer("monitor", "failed")
	age("a")
	timer("monitor", "ok")
	timer("stop", "")
	timer("start", "failed")
}

func TestOnlyAPassOutlastsTheStop(t *testing.T) {
	for script, want := range map[string]string{"true": "ok/0s /10s ", "false": "failed/0s /0s "} {
		got := ""
		env := Env{Instance: "a", RunDir: t.TempDir(), Stderr: io.Discard, Params: map[string]string{"name": "a", "script": script},
			setDampened: func(_, value, delay string) { got += value + "/" + delay + " " }}
		newTrack().Run(t.Context(), "start", env)
		newTrack().Run(t.Context(), "stop", env)
		if got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestLostCarrierRestartsTheSteadyTime(t *testing.T) {
	dir, old := t.TempDir(), strconv.FormatInt(int64(sinceBoot()-2*time.Hour), 10)
	expect := func(when string, err error, want string) {
		t.Helper()
		_, got := tracking(t, dir, "timer", "start", map[string]string{"check": "steady", "steady_for": "1h", "steady_carrier": "web vip"})
		if err != nil || got != want {
			t.Fatalf("%s: %q (%v), want %q", when, got, err, want)
		}
	}
	expect("never lost", writeState(sinceFile(&request{Env: &Env{RunDir: dir}}, "timer"), old), "ok")
	expect("another address", NoteNoCarrier(dir, []string{"other"}), "ok")
	expect("lost", NoteNoCarrier(dir, []string{"vip"}), "failed")
	expect("just back", NoteNoCarrier(dir, nil), "failed")
	expect("long back", writeState(carrierFile(dir), `{"vip":`+old+`}`), "ok")
	expect("another address again", NoteNoCarrier(dir, []string{"other"}), "ok")
	expect("unreadable", writeState(carrierFile(dir), "{"), "failed")
	expect("written anew", NoteNoCarrier(dir, nil), "ok")
}
