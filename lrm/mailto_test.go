package lrm

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStopOfDebiansMailToDoesNotWaitForTheMailer(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/MailTo"); err != nil {
		t.Skip("SKIPPED: resource-agents is not installed")
	}
	tools := t.TempDir()
	r := newRig(t, func(c *Config) { c.OCFRoot, c.ToolsDir = "/usr/lib/ocf", tools })
	r.write(filepath.Join(tools, "mail"), `while [ -e $0 ] && [ ! -e $0.go ]; do sleep 0.05; done; cat >$0.sent`)
	stop := op("MailTo", "stop")
	stop.Provider, stop.Params = "heartbeat", map[string]string{"email": "root"}
	if res := r.do(stop); !res.Succeeded() {
		t.Fatalf("%+v", res)
	}
	r.write(filepath.Join(tools, "mail.go"), "")
	eventually(t, "the mail is sent", func() bool {
		text, _ := os.ReadFile(filepath.Join(tools, "mail.sent"))
		return len(text) > 0
	})
}
