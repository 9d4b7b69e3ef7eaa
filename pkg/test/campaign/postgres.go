package campaign

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
	"github.com/quorate/quorate/pkg/test/workload"
)

const (
	database = "db"
	pgData   = "/var/lib/postgresql/data"
)

var primaryIP = netip.MustParseAddr("10.71.1.251")

// bindir returns the directory of PostgreSQL's programs: the one asked for, or that of Debian's latest version.
func (o Options) bindir() (string, error) {
	pattern := "/usr/lib/postgresql/*/bin/initdb"
	if o.Bindir != "" {
		pattern = filepath.Join(o.Bindir, "initdb")
	}
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) == 0 {
		return "", fmt.Errorf("there is no %s: install the package postgresql, or give -bindir", pattern)
	}
	if err := exec.Command("setpriv", "--reuid", "postgres", "true").Run(); err != nil {
		return "", fmt.Errorf("cannot switch to the account postgres (%w): run this as root", err)
	}
	return filepath.Abs(filepath.Dir(found[len(found)-1]))
}

// installation returns the files that the nodes need besides /usr, which they have.
func installation(bindir string) map[string]string {
	// A file of their own there hides this computer's database from them.
	files := map[string]string{"/etc/postgresql/none": os.DevNull}
	if !strings.HasPrefix(bindir, "/usr/") {
		files[filepath.Dir(bindir)] = filepath.Dir(bindir)
	}
	return files
}

// asPostgres returns the command line that runs a program under PostgreSQL's account.
func asPostgres(argv ...string) []string {
	return append([]string{"setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups", "env", "-C", "/", "HOME=/var/lib/postgresql"}, argv...)
}

// sql runs statements as the superuser of a node's server.
func (k *cluster) sql(ctx context.Context, node, statements string) (string, error) {
	bindir, err := k.c.bindir() // its psql knows where its server has the socket
	if err != nil {
		return "", err
	}
	return k.Output(ctx, k.patience, node, asPostgres(filepath.Join(bindir, "psql"), "-XAt", "-c", statements)...)
}

// addDatabase sets PostgreSQL up as a user does, and prepares it for a ledger.
func (k *cluster) addDatabase(ctx context.Context, bindir string, options ...string) error {
	add := []string{program, "postgres", "add", database, "--address", primaryIP.String(), "--bindir", bindir, "--data", pgData,
		"--allow", publicIP(0).Masked().String(), "--allow", loopback.String()}
	if err := k.command(ctx, k.names[0], append(add, options...)...); err != nil {
		return err
	}
	state, err := k.databaseState(ctx)
	if err == nil {
		_, err = k.sql(ctx, state.Record.Primary, workload.LedgerSchema)
	}
	return err
}

func (k *cluster) databaseState(ctx context.Context) (definition.State, error) {
	c, err := k.ask(k.names[0])
	if err != nil {
		return definition.State{}, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	doc, err := c.Document(ctx)
	if err != nil {
		return definition.State{}, err
	}
	return definition.ReadState(doc, database)
}

// redundant checks that all standbys replicate, and that the cluster would promote any of them.
func (k *cluster) redundant(ctx context.Context, ledger *workload.Ledger) error {
	if n, err := ledger.Count("pg_stat_replication where state = 'streaming' and sync_state <> 'async'"); err != nil || n != len(k.names)-1 {
		return errors.Join(fmt.Errorf("%d standbys replicate synchronously", n), err)
	}
	state, err := k.databaseState(ctx)
	if err != nil {
		return err
	}
	for _, name := range k.names {
		s := state.Statuses[name]
		if !state.Reports().Eligible(state.Record, name) || s.State != postgres.Primary && !s.Streaming {
			return fmt.Errorf("%s could not be promoted: it has the status %s, and the record is %+v", name, s.Encode(), state.Record)
		}
	}
	return nil
}

// rejoins counts the servers that were rewound and copied, by what was kept aside.
func (k *cluster) rejoins() (rewinds, copies int) {
	for _, name := range k.names {
		kept, _ := os.ReadDir(k.Nodes[name].Disk(pgData + ".quorate")) // there is none before the first
		for _, dir := range kept {
			switch {
			case strings.HasPrefix(dir.Name(), "wal-"):
				rewinds++
			case strings.HasPrefix(dir.Name(), "old-"):
				copies++
			}
		}
	}
	return rewinds, copies
}
