package crm_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crm"
)

func TestAgentReadsItsOwnScoreOnce(t *testing.T) {
	file, primary := filepath.Join(t.TempDir(), "cib.xml"), filepath.Join(t.TempDir(), "receipt")
	if err := os.WriteFile(file, []byte(document), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("CIB_file", file)
	for _, step := range []struct{ receipt, args, want string }{
		{primary, "-r pg --update -1000", ""},
		{"", "-r pg --update 1", ""}, // the standby
		{primary, "-r pg --get-value", "-1000\n"},
		{primary, "-r pg --get-value", "1\n"},
		{primary, "-r other --update 5", ""},
		{primary, "-r pg --get-value", "1\n"},
	} {
		t.Setenv(agents.ScoreReceipt, step.receipt)
		var out strings.Builder
		env := &cli.Env{Stdout: &out, Stderr: &out}
		if code := cli.Run(env, crm.NewCrmMaster(env), strings.Fields("--lifetime forever --node n1 --quiet "+step.args)); code != 0 || out.String() != step.want {
			t.Fatalf("%s: exit code %d and %q, want %q", step.args, code, &out, step.want)
		}
	}
}
