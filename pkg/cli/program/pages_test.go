package program

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func sample(*cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "crm_sample [-v]", Short: "a sample", Long: "First line.\n.second line", RunE: func(*cobra.Command, []string) error { return nil }}
	c.Flags().BoolP("verbose", "v", false, "say more: it's [much] more")
	c.Flags().String("file", "", "a `FILE`")
	return c
}

func TestCompletion(t *testing.T) {
	for shell, want := range map[string]string{"bash": "complete -o default -W '--verbose -v --file", "zsh": "compdef _quorate_crm_sample crm_sample", "fish": "complete -c crm_sample -l verbose -s 'v'"} {
		var out, errs bytes.Buffer
		env := &cli.Env{Stdout: &out, Stderr: &errs}
		if code := cli.Run(env, NewCompletion(env, Commands{"crm_sample": sample}), []string{shell}); code != 0 {
			t.Fatalf("%s: %d %s", shell, code, errs.String())
		}
		if !strings.Contains(strings.ReplaceAll(out.String(), "--file --help -h --verbose -v", "--verbose -v --file"), want) {
			t.Errorf("%s: %q is not in\n%s", shell, want, out.String())
		}
		if shell == "bash" {
			if msg, err := exec.Command("bash", "-n", "-c", out.String()).CombinedOutput(); err != nil {
				t.Errorf("bash does not understand it: %v %s", err, msg)
			}
		}
	}
	env := &cli.Env{Stdout: new(bytes.Buffer), Stderr: new(bytes.Buffer)}
	if code := cli.Run(env, NewCompletion(env, Commands{"x": sample}), []string{"ksh"}); code != exitcode.Usage {
		t.Errorf("an unknown shell: %d", code)
	}
}

func TestMan(t *testing.T) {
	dir := t.TempDir()
	env := &cli.Env{Stdout: new(bytes.Buffer), Stderr: new(bytes.Buffer)}
	if code := cli.Run(env, NewMan(env, Commands{"crm_sample": sample}), []string{dir}); code != 0 {
		t.Fatal(code)
	}
	page, err := os.ReadFile(filepath.Join(dir, "crm_sample.8"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{".TH CRM_SAMPLE 8", `crm_sample \- a sample`, `\&.second line`, `.B \-v, \-\-verbose`, `.B \-\-file FILE`} {
		if !strings.Contains(string(page), want) {
			t.Errorf("%q is not in\n%s", want, page)
		}
	}
}

// TestPlain: a command that reads its options by itself has a man page and completion
// from what it says about itself.
func TestPlain(t *testing.T) {
	c := Plain("table", "show a table", func(env *cli.Env, args []string) int {
		_, _ = io.WriteString(env.Stderr, "usage: table [-n|--number N] FILE-NAME\n  --all  everything\n")
		return len(args)
	})(nil)
	var page, bash bytes.Buffer
	Man(&page, "table", c)
	if err := Completion(&bash, c, "bash"); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(page.String(), `usage: table [\-n|\-\-number N]`) || !strings.Contains(page.String(), `table \- show a table`) {
		t.Errorf("the man page is\n%s", page.String())
	}
	if !strings.Contains(bash.String(), "--all --number -n'") {
		t.Errorf("the completion is %s", bash.String())
	}
}

// TestCompletionInShells has the shells themselves complete a command.
func TestCompletionInShells(t *testing.T) {
	for shell, ask := range map[string]string{
		"bash": `. "$0"; eval "compgen $(complete -p crm_sample | sed 's/^complete//; s/crm_sample$//') -- --verb"`,
		"fish": `source $argv[1]; complete -C "crm_sample --verb"`,
	} {
		if _, err := exec.LookPath(shell); err != nil {
			t.Logf("SKIPPED: %v", err)
			continue
		}
		var script bytes.Buffer
		if err := Completion(&script, sample(nil), shell); err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "completion")
		if err := os.WriteFile(file, script.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(shell, "-c", ask, file)
		cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
		out, err := cmd.CombinedOutput()
		if got, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\t"); err != nil || got != "--verbose" {
			t.Errorf("%s completes --verb to %q, %v", shell, out, err)
		}
	}
}
