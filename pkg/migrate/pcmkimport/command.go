package pcmkimport

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

type command struct {
	input
	env                 *cli.Env
	configDir, stateDir string
	dryRun, statusOnly  bool
	asYAML              bool
}

const nextSteps = `
Next, with UDP port 694 open between the nodes:
  1. Run this import on every node.
  2. With Pacemaker in maintenance mode, on one node:
     cibadmin -Q | quorate import pacemaker --cib - --status-script > status.sh
  3. Stop and disable pacemaker, then corosync, on all nodes.
  4. Start Quorate on all nodes. It starts in maintenance mode and finds what is running.
  5. When all nodes are online: sh status.sh quorate
  6. Check quorate crm_mon -1A, then: quorate maintenance off
`

// New returns the command "import pacemaker".
func New(env *cli.Env) *cobra.Command {
	c := &command{env: env}
	cmd := &cobra.Command{
		Use:   "pacemaker",
		Short: "take over a Corosync and Pacemaker cluster",
		Long: `import pacemaker reads corosync.conf and the CIB, writes ha.cf, authkeys and
cib.xml for this node, and lists what has no equivalent. It touches nothing of
Pacemaker's and replaces no file. If the cluster needs something that Quorate
lacks (DLM, GFS2, sbd disks, remote nodes, bundles), it writes nothing and exits
with 78.

Containers and virtual machines get a release-timeout that fits their stop
timeout, unless the CIB gives them one.`,
		Example: `  quorate import pacemaker --dry-run
  cibadmin -Q | quorate import pacemaker --cib -`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return c.run(cmd.Context()) },
	}
	f := cmd.Flags()
	f.StringVar(&c.corosyncFile, "corosync", "/etc/corosync/corosync.conf", "configuration `FILE` of Corosync")
	f.StringVar(&c.cibFile, "cib", "/var/lib/pacemaker/cib/cib.xml", "`FILE` with the CIB, or - for standard input")
	f.StringVar(&c.configDir, "config-dir", paths.Config, "`DIRECTORY` for ha.cf and authkeys")
	f.StringVar(&c.stateDir, "state-dir", paths.State, "`DIRECTORY` for crm/cib.xml")
	f.StringSliceVar(&c.interfaces, "interface", nil, "`NAME` of the interface of each link, in order (default: found by address)")
	f.StringVar(&c.arbiter, "arbiter", "", "`NAME` of the arbiter that replaces a qdevice (default: its host)")
	f.StringVar(&c.watchdog, "watchdog", "/dev/watchdog", "watchdog `DEVICE`, for a cluster that uses sbd")
	f.BoolVarP(&c.dryRun, "dry-run", "n", false, "print ha.cf and the findings, and write nothing")
	f.BoolVar(&c.statusOnly, "status-script", false, "print a script that restores transient attributes and tickets, and write nothing")
	f.BoolVar(&c.asYAML, "yaml", false, "print the cluster as a file for quorate apply, and write nothing")
	cmd.MarkFlagsMutuallyExclusive("yaml", "status-script")
	return cmd
}

func (c *command) run(ctx context.Context) error {
	if err := c.read(ctx); err != nil {
		return err
	}
	if c.statusOnly {
		if !hasStatus(c.root) {
			return exitcode.Errorf(exitcode.DataErr, "%s has no status: pipe cibadmin -Q into --cib -", c.cibFile)
		}
		_, err := fmt.Fprint(c.env.Stdout, scriptHead, statusCommands(c.root))
		return err
	}
	conv := convert(c.input)
	if diag.Refusal(conv.findings) == nil {
		conv.findings = append(conv.findings, source.Mistakes(ctx, conv.root, c.cibFile)...)
		root, remarks := withReleaseTimeouts(conv.root, c.cibFile)
		conv.root, conv.findings = root, append(conv.findings, remarks...)
	}
	for _, file := range environmentFiles {
		conv.findings = append(conv.findings, lostVariables(file)...)
	}
	var key file
	if !c.asYAML {
		key = conv.authkeys(filepath.Join(c.configDir, "authkeys"))
	}
	for _, d := range conv.findings {
		fmt.Fprintln(c.env.Stderr, d)
	}
	if diag.Refusal(conv.findings) != nil {
		return exitcode.Errorf(exitcode.Config, "this cluster cannot be imported as it is; nothing was written")
	}
	if c.asYAML {
		return conv.printFile(ctx, c.env)
	}
	if c.dryRun {
		_, err := fmt.Fprint(c.env.Stdout, conv.hacf.String())
		return err
	}
	if db := filepath.Join(c.stateDir, "cluster.db"); exists(db) {
		return exitcode.Errorf(exitcode.Exists, "%s exists, so Quorate has run on this node: stop it and move %s away; nothing was written", db, c.stateDir)
	}
	files := []file{
		{filepath.Join(c.configDir, "ha.cf"), []byte(conv.hacf.String())},
		key,
		{filepath.Join(c.stateDir, "crm", "cib.xml"), cib.Print(conv.document())},
	}
	if err := writeAll(files); err != nil {
		return err
	}
	for _, f := range files {
		fmt.Fprintln(c.env.Stdout, "ready:", f.path)
	}
	_, err := fmt.Fprint(c.env.Stdout, nextSteps)
	return err
}

func (c *command) read(ctx context.Context) error {
	text, err := source.ReadFile(c.corosyncFile)
	if err != nil {
		return exitcode.Errorf(source.NoInput(err), "%w; --corosync names another file", err)
	}
	if c.corosync, err = parseCorosync(text, c.corosyncFile); err != nil {
		return &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	if c.cibFile == "" {
		return exitcode.Errorf(exitcode.Usage, "--cib needs the name of a file")
	}
	doc, err := source.Load(ctx, c.env, source.Source{File: c.cibFile})
	if err != nil {
		return fmt.Errorf("%w; --cib names another file", err)
	}
	if doc.Root.Path("configuration", "crm_config") == nil {
		return exitcode.Errorf(exitcode.DataErr, "%s is not a whole CIB: use the output of cibadmin -Q", doc.Name)
	}
	c.root, c.cibFile, c.options = doc.Root, doc.Name, pengine.ClusterOptions(doc.Root, time.Now())
	hostname, err := os.Hostname()
	c.hostname, c.locate = strings.ToLower(hostname), locate
	return err
}

// locate implements input.locate for this machine. What cannot be looked up is not found.
func locate(host string) (iface string, own bool) {
	ips, _ := net.LookupIP(host)
	links, _ := net.Interfaces()
	for _, l := range links {
		addrs, _ := l.Addrs()
		for _, a := range addrs {
			network, ok := a.(*net.IPNet)
			for _, ip := range ips {
				switch {
				case !ok || ip.IsLoopback() && !isAddress(host): // /etc/hosts often has the own name there
				case network.IP.Equal(ip):
					return l.Name, true
				case network.Contains(ip):
					iface = l.Name
				}
			}
		}
	}
	return iface, false
}
