package lrm

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// TestPasswordsAreNotLogged: what an agent prints goes to the log and into the status of
// the cluster, without the passwords that it repeats.
func TestPasswordsAreNotLogged(t *testing.T) {
	var log logged
	r := newRig(t, func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	// Its meta-data, which is asked for beside the start, knows no password.
	const body = `[ "$1" = meta-data ] && exit 3
echo "trying login=admin passwd=hunter22 at 10.0.0.9" >&2
echo "its file says: host=db password=fromfile" >&2
echo "ocf-exit-reason:refused hunter22" >&2
exit 1`
	r.script("talks", body)
	bin := t.TempDir()
	r.write(filepath.Join(bin, "fence_talks"), body)
	t.Setenv("PATH", bin+":/usr/bin:/bin")
	params := map[string]string{"login": "admin", "passwd": "hunter22"}
	for _, op := range []lrmcore.Op{
		{Resource: "a", Class: "ocf", Provider: "test", Type: "talks", Name: "start", Params: params, Timeout: time.Minute},
		{Resource: "f", Class: "stonith", Type: "fence_talks", Name: "start", Params: params, Timeout: time.Minute},
	} {
		log.Reset()
		res := r.do(op)
		if text := log.String() + res.ExitReason; strings.Contains(text, "hunter22") || strings.Contains(text, "fromfile") || !strings.Contains(text, "passwd=...") || res.ExitReason != "refused ..." {
			t.Errorf("%s: exit reason %q, log %s", op.Class, res.ExitReason, text)
		}
		if shown := strings.Contains(log.String(), "login=admin"); shown != (op.Class == "ocf") {
			t.Errorf("%s: the log is %s", op.Class, log.String())
		}
	}
}

// TestPasswordsAreNotToldOnTimeout: what ran when the time was over is told without
// passwords, also where a long line is cut in the middle of one.
func TestPasswordsAreNotToldOnTimeout(t *testing.T) {
	r := newRig(t, nil)
	r.script("asks", `[ "$1" = meta-data ] && exit 3
(exec -a "mysql -p$OCF_RESKEY_passwd" sleep 300) & one=$!
(exec -a "mysql --user=somebody --socket=/run/mysqld/sock.1 -p$OCF_RESKEY_passwd" sleep 300) & two=$!
printf 'login with %s fails %0140d' "$OCF_RESKEY_passwd" 0
until grep -q ^mysql /proc/$one/cmdline && grep -q ^mysql /proc/$two/cmdline; do sleep 0.02; done
touch $HA_RSCTMP/there
wait`)
	const password = "correct-horse-battery"
	res := r.hangs(lrmcore.Op{Resource: "a", Class: "ocf", Provider: "test", Type: "asks", Name: "start", Params: map[string]string{"passwd": password}, Timeout: 700 * time.Millisecond}, r.made)
	for _, w := range []string{"mysql -p...", "sock.1 -p...", "it printed last: "} {
		if !strings.Contains(res.ExitReason, w) {
			t.Errorf("%q does not say %q", res.ExitReason, w)
		}
	}
	for _, part := range []string{password[:5], password[len(password)-5:]} {
		if res.Status != lrmcore.TimedOut || strings.Contains(res.ExitReason, part) {
			t.Errorf("status %d: %q tells %q", res.Status, res.ExitReason, part)
		}
	}
}
