package crmreport

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/shell"
)

// defaultRsh asks nothing on a terminal: several nodes are asked at once.
const defaultRsh = "ssh -T -o BatchMode=yes -o ConnectTimeout=10"

// unreachableFile is what there is of a node that could not be asked.
const unreachableFile = "UNREACHABLE"

// withheldFile names the logs that a node does not send to another over the links.
const withheldFile = "WITHHELD"

// askTimeout bounds what one node may take.
const askTimeout = 10 * time.Minute

// known returns the nodes of the cluster, as the running cluster, the configuration
// on the disk and ha.cf know them, and the name of this one.
func (c *call) known(ctx context.Context) (self string, nodes []string) {
	self, _ = os.Hostname()
	add := func(name string) {
		if name != "" && !slices.ContainsFunc(nodes, func(n string) bool { return strings.EqualFold(n, name) }) {
			nodes = append(nodes, name)
		}
	}
	fromCIB := func(root *cib.Element) {
		for _, n := range root.Path("configuration", "nodes").All("node") {
			if n.Get("type") != "ping" {
				add(n.Get("uname"))
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if conn, err := client.Dial(c.env.RunDir); err == nil {
		defer conn.Close()
		if st, err := conn.Status(ctx); err == nil {
			self = st.Node
			for _, m := range st.View.Members {
				add(m.Name)
			}
		}
		if root, err := conn.Document(ctx); err == nil {
			fromCIB(root)
		}
	}
	if text, err := source.ReadFile(filepath.Join(c.stateDir, "crm", cibFile)); err == nil {
		if root, err := cib.ParseText(text, cibFile); err == nil {
			fromCIB(root)
		}
	}
	path := filepath.Join(c.configDir, "ha.cf")
	if text, err := bounded.ReadFile(path, bounded.Config); err == nil {
		if conf, _, _ := hacf.Parse(bytes.NewReader(text), path); conf != nil {
			for _, n := range conf.Nodes {
				add(n)
			}
		}
	}
	return self, nodes
}

// way is how the part of another node comes here.
type way struct {
	name string
	ask  func(ctx context.Context, node string, to *os.Root) error
}

// ways are tried in order.
func (c *call) ways() []way {
	program, _, _ := strings.Cut(strings.TrimSpace(c.rsh), " ")
	out := []way{{"over the links of the cluster", c.askDaemon}, {"with " + cmp.Or(program, "-e"), c.askShell}}
	if c.byShell {
		slices.Reverse(out)
	}
	return out
}

// wanted is what every node gathers.
func (c *call) wanted() *client.Part {
	p := &client.Part{From: c.period.from.Unix(), Patterns: c.patterns, Logs: c.logs, Only: c.noSearch}
	if c.toText != "now" { // which is another moment where the clock differs
		p.To = c.period.to.Unix()
	}
	return p
}

// askDaemon has the daemon of another node send its part, and unpacks it.
func (c *call) askDaemon(ctx context.Context, node string, to *os.Root) error {
	conn, err := client.Dial(c.env.RunDir)
	if err != nil {
		return err
	}
	defer conn.Close()
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(conn.Report(ctx, node, c.wanted(), w)) }()
	z, err := gzip.NewReader(r)
	if err == nil {
		err = unpack(z, to)
	}
	if err == nil { // the end tells whether all was well there
		_, err = io.Copy(io.Discard, z)
	}
	if x := (*exitcode.Exit)(nil); errors.As(err, &x) { // said by a daemon, not by who reads the stream
		return x
	}
	if err != nil {
		return err
	}
	if lacks, err := to.ReadFile(withheldFile); err == nil {
		return errors.New(oneLine(string(lacks)))
	}
	return nil
}

// askShell has a command run crm_report on another node, and unpacks what it writes.
func (c *call) askShell(ctx context.Context, node string, to *os.Root) error {
	words := strings.Fields(c.rsh)
	if len(words) == 0 {
		return errors.New("-e names no command")
	}
	path, err := exec.LookPath(words[0])
	if err != nil {
		return fmt.Errorf("%s is not installed on this node", words[0])
	}
	there := []string{"quorate", "crm_report"}
	for _, a := range c.wanted().Args() {
		there = append(there, shell.Quote(a))
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	args := append(words[1:], "-l", c.user, node, strings.Join(there, " "))
	cmd := exec.CommandContext(ctx, path, args...)
	said := bounded.Buffer{Limit: 4096}
	cmd.Stderr = &said
	cmd.WaitDelay = time.Second
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	read := unpack(out, to)
	if read != nil {
		cancel() // it has nobody to write to
	}
	if err := cmd.Wait(); err != nil && (read == nil || errors.Is(read, errEmpty)) {
		return fmt.Errorf("%w: %s", err, said.String())
	}
	return read
}

// others asks the other nodes at the same time. It returns the reason for each
// that could not be asked; there is a file with it in the report, too.
func (c *call) others(ctx context.Context, dir string, nodes []string) map[string]error {
	var mu sync.Mutex
	var wg sync.WaitGroup
	failed := map[string]error{}
	for _, n := range nodes {
		wg.Go(func() {
			err := c.other(ctx, filepath.Join(dir, n), n)
			if err == nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			failed[n] = err
		})
	}
	wg.Wait()
	return failed
}

// other asks a node in every way there is, until one brings its part. Of one that
// broke off it keeps what came.
func (c *call) other(ctx context.Context, dir, node string) error {
	var why []string
	some := false
	for _, w := range c.ways() {
		tmp := filepath.Join(filepath.Dir(dir), "."+node) // no node has such a name
		err := inside(tmp, func(to *os.Root) error {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			return w.ask(ctx, node, to)
		})
		came, _ := os.ReadDir(tmp)
		if err == nil || len(came) > 0 && !some {
			some = true
			if err := errors.Join(os.RemoveAll(dir), os.Rename(tmp, dir)); err != nil {
				return fmt.Errorf("missing in the report: %w", err)
			}
		}
		if err == nil {
			return nil
		}
		if err := os.RemoveAll(tmp); err != nil {
			return fmt.Errorf("missing in the report: %w", err)
		}
		why = append(why, w.name+": "+oneLine(err.Error()))
	}
	what := "missing in the report"
	if some {
		what = "not complete in the report"
	}
	err := fmt.Errorf("%s: %s", what, strings.Join(why, "; "))
	_ = inside(dir, func(to *os.Root) error { // description.txt has it, too
		return to.WriteFile(unreachableFile, []byte(node+" is "+err.Error()+"\n"), 0o600)
	})
	return err
}

// inside runs f in a directory, which it makes if need be.
func inside(dir string, f func(*os.Root) error) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	to, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer to.Close()
	return f(to)
}

// oneLine makes one line for a terminal of what others say.
func oneLine(s string) string {
	return strings.Join(strings.Fields(plain.Line(s)), " ")
}
