package lrm

import "testing"

func TestOutputStandsInForAMissingExitReason(t *testing.T) {
	for _, c := range []struct{ action, script, want string }{
		{"start", "echo Starting; echo port 80 is taken; exit 1", "port 80 is taken"},
		{"start", "echo 'ERROR: no address' >&2; echo Use -h for usage >&2; exit 1", "ERROR: no address"},
		{"start", "echo ocf-exit-reason:the reason >&2; echo an error; exit 1", "the reason"},
		{"start", "echo cannot log in with $OCF_RESKEY_password; exit 1", "cannot log in with ..."},
		{"start", "echo a harmless error", ""},
		{"monitor", "echo no such process; exit 7", ""},
		{"monitor", "echo no answer; exit 1", "no answer"},
	} {
		r := newRig(t, nil)
		r.script("x", c.script)
		o := op("x", c.action)
		o.Params = map[string]string{"password": "hush"}
		if got := r.do(o).ExitReason; got != c.want {
			t.Errorf("%s: got %q, want %q", c.script, got, c.want)
		}
	}
}
