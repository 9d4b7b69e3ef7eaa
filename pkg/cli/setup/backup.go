package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/version"
)

// maxConfigFile bounds one file of the configuration directory, in bytes.
const maxConfigFile = 8 << 20

// node is this machine, for both commands.
type node struct {
	env                 *cli.Env
	configDir, stateDir string
	// daemon is nil when none runs.
	daemon *adminapi.Reply
}

func (n *node) flags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&n.configDir, "config-dir", paths.Config, "directory of ha.cf, when the daemon is not running")
	cmd.Flags().StringVar(&n.stateDir, "state-dir", paths.State, "state directory, when the daemon is not running")
}

func (n *node) findDaemon(ctx context.Context) error {
	r, err := adminapi.Call(ctx, n.env.RunDir, "", adminapi.Request{Action: adminapi.Inspect})
	if errors.Is(err, client.ErrDown) {
		return nil
	}
	if err == nil {
		n.daemon, n.configDir, n.stateDir = r, r.ConfigDir, r.StateDir
	}
	return err
}

func (n *node) warn(format string, a ...any) {
	fmt.Fprintf(n.env.Stderr, "Warning: "+format+"\n", a...)
}

func (n *node) crmFile(name string) string { return filepath.Join(n.stateDir, "crm", name) }

func (n *node) document(ctx context.Context) (*cib.Element, error) {
	c, err := client.Dial(n.env.RunDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Document(ctx)
}

// NewBackup returns "quorate backup".
func NewBackup(env *cli.Env) *cobra.Command {
	n := &node{env: env}
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "save the configuration, its history, keys and secrets in one file",
		Long: `backup writes what is needed to rebuild the cluster: the CIB and its history, the
secrets, and the files of /etc/ha.d with their owners and modes. It works with or
without a running daemon.
FILE is a tar.gz of mode 600; - is standard output. It contains the cluster key
and is not encrypted. An existing FILE is replaced only if it is a backup.`,
		Example: "  quorate backup /root/cluster.tar.gz",
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return n.backup(cmd.Context(), args[0]) },
	}
	n.flags(cmd)
	return cmd
}

func (n *node) backup(ctx context.Context, path string) error {
	if path != "-" && !replaceable(path) {
		return exitcode.Errorf(exitcode.CantCreate, "%s exists and is not a backup; choose another name", path)
	}
	a, err := n.collect(ctx, path)
	if err != nil {
		return fmt.Errorf("no backup was written: %w", err)
	}
	b, err := a.encode()
	if err == nil { // a backup that cannot be restored must not replace one that can
		_, err = decode(bytes.NewReader(b), path)
	}
	if err != nil {
		return err
	}
	if path == "-" {
		_, err := n.env.Stdout.Write(b)
		return err
	}
	if err := atomicfile.Durable(path, b, 0o600); err != nil {
		return exitcode.Errorf(exitcode.CantCreate, "%s cannot be written: %w", path, err)
	}
	fmt.Fprintf(n.env.Stdout, "Saved in %s: %s.\nIt contains the cluster key; keep it private and off the cluster.\n", path, a.summary())
	return nil
}

// replaceable reports whether a path is free, an empty file or a backup.
func replaceable(path string) bool {
	fi, err := os.Lstat(path)
	if err != nil || !fi.Mode().IsRegular() {
		return err != nil
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var a archive
	_ = members(f, a.takeManifest) // a damaged backup is one too
	return fi.Size() == 0 || a.manifest.Format != 0
}

func (n *node) collect(ctx context.Context, target string) (*archive, error) {
	if err := n.findDaemon(ctx); err != nil {
		return nil, err
	}
	host, _ := os.Hostname()
	a := &archive{manifest: manifest{Format: format, Node: host, Time: time.Now().UTC().Truncate(time.Second), Program: version.Version, Owners: true}}
	text, err := bounded.ReadFile(filepath.Join(n.configDir, "ha.cf"), maxConfigFile)
	if err != nil {
		return nil, err
	}
	if a.files, err = n.configFiles(target); err != nil {
		return nil, err
	}
	if a.secrets, err = secrets.Load(secrets.File(n.stateDir)); err != nil {
		return nil, err
	}
	if conf, _, err := hacf.Parse(bytes.NewReader(text), "ha.cf"); err == nil && !conf.CRM.Enabled() {
		return a, nil
	}
	if a.root, err = n.configuration(ctx); err != nil {
		return nil, err
	}
	a.root = lasting(a.root)
	if a.history, err = n.readHistory(ctx); err != nil {
		n.warn("the history is left out: %v", err)
	}
	return a, nil
}

func (n *node) configuration(ctx context.Context) (*cib.Element, error) {
	switch {
	case n.daemon == nil:
		n.warn("the daemon is not running, so this is the configuration that it last wrote to %s.", n.crmFile(cibName))
		root, _, err := cib.ReadFile(n.crmFile(cibName))
		return root, err
	case n.daemon.Stamp.IsZero():
		return nil, errors.New("this node has not received the cluster's configuration yet; use another node")
	case !n.daemon.Ready:
		n.warn("this node has no quorum, so its configuration may not be the newest.")
	}
	return n.document(ctx)
}

func (n *node) readHistory(ctx context.Context) ([]byte, error) {
	if n.daemon == nil {
		return bounded.ReadFile(n.crmFile(historyName), maxArchive)
	}
	r, err := adminapi.Call(ctx, n.env.RunDir, "", adminapi.Request{Action: adminapi.History})
	if err != nil {
		return nil, err
	}
	return r.History, nil
}
