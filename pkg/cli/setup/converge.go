package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// outcome is the output of init --json.
type outcome struct {
	// Changed: a file has been written or, with --dry-run, would be.
	Changed bool `json:"changed"`
	// Arbiter: this machine is to run quorate arbiter.
	Arbiter bool   `json:"arbiter"`
	Token   string `json:"token,omitempty"`
	Error   string `json:"error,omitempty"`
}

// converge writes those of this node's files that are missing. It refuses if one that exists contradicts the wish.
func (o *options) converge(ctx context.Context, w *wish) (out outcome, err error) {
	self, err := o.name()
	if err != nil {
		return out, err
	}
	out.Arbiter = w.Arbiter != nil && strings.EqualFold(w.Arbiter.Name, self)
	have, err := o.existing()
	if err == nil {
		err = o.agrees(ctx, w, self, have)
	}
	if err != nil {
		return out, exitcode.Errorf(exitcode.CantCreate, "%w", err)
	}
	p, err := w.planBeside(have)
	if err == nil {
		err = p.lists(self)
	}
	if err == nil && len(have) < 2 {
		err = o.put(p)
		out.Changed = err == nil
	}
	if err != nil {
		return out, err
	}
	if have["ha.cf"] != nil {
		text, err := o.setTimers(w, self, out.Arbiter)
		if err != nil {
			return out, err
		}
		if text != "" {
			out.Changed, p.copied["ha.cf"] = true, []byte(text)
		}
	}
	if !out.Changed {
		fmt.Fprintf(o.env.Stdout, "Unchanged: ha.cf and authkeys in %s agree with %s.\n", o.dir, w.source)
	} else if len(p.Nodes) == 2 {
		fmt.Fprintln(o.env.Stderr, pairWarning)
	}
	if w.authkeys == "" && !o.dryRun {
		out.Token = p.Token()
	}
	return out, nil
}

// planBeside returns the plan in which the files that exist stay.
func (w *wish) planBeside(have map[string][]byte) (*Plan, error) {
	files := map[string][]byte{"authkeys": []byte(w.authkeys)}
	if have["ha.cf"] == nil {
		p, err := w.plan()
		if err != nil || len(have) == 0 {
			return p, err
		}
		files["ha.cf"] = []byte(p.HACF())
	}
	maps.Copy(files, have)
	p, err := copiedPlan(files)
	if err == nil {
		p.kept = slices.Collect(maps.Keys(have))
	}
	return p, err
}

// existing returns those of ha.cf and authkeys that are there.
func (o *options) existing() (map[string][]byte, error) {
	have := map[string][]byte{}
	for _, name := range []string{"ha.cf", "authkeys"} {
		text, err := bounded.ReadFile(filepath.Join(o.dir, name), bounded.Config)
		if err == nil {
			have[name] = append([]byte{}, text...)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return have, nil
}

// agrees refuses files of another cluster, and another key. Timers may differ.
func (o *options) agrees(ctx context.Context, w *wish, self string, have map[string][]byte) error {
	confPath, keyPath := filepath.Join(o.dir, "ha.cf"), filepath.Join(o.dir, "authkeys")
	refuse := func(path string, why error) error {
		return fmt.Errorf("%w\n%s exists: nothing was written; to start anew move it away, or undo an earlier init with: quorate init --undo", why, path)
	}
	if text := have["ha.cf"]; text != nil {
		conf, _, err := hacf.Parse(bytes.NewReader(text), confPath)
		switch {
		case err != nil:
		case !conf.CRM.Enabled():
			err = errors.New("this node is set up for haresources")
		case w.cluster != "" && w.cluster != conf.Cluster:
			err = fmt.Errorf("ha.cf calls the cluster %s, and the nodes know each other by that; to rename it for alerts, run: quorate crm_attribute -n cluster-name -v %s", conf.Cluster, w.cluster)
		case have["authkeys"] == nil && w.authkeys == "":
			err = fmt.Errorf("%s is missing, and a new key would not be the cluster's; copy it from another node", keyPath)
		default:
			err = admin.Differences(o.env, w.Compare(w.source, clusterfile.RunningOf(*adminapi.ThisHost(self, string(text)), admin.Lookup(ctx))))
		}
		if err != nil {
			return refuse(confPath, err)
		}
	}
	if have["authkeys"] != nil {
		if err := hasKey(keyPath, w.authkeys); err != nil {
			return refuse(keyPath, err)
		}
	}
	return nil
}

// hasKey checks an authkeys, and that it has the key with which wanted sends. During a rotation it has others too.
func hasKey(path, wanted string) error {
	have, _, err := authkeys.Load(path)
	if err != nil || wanted == "" {
		return err
	}
	want, _, err := authkeys.Parse(strings.NewReader(wanted), "authkey")
	if err != nil {
		return err
	}
	for _, key := range have.ByID {
		if bytes.Equal(key.Secret, want.ByID[want.Sign].Secret) {
			return nil
		}
	}
	return errors.New("this node has another key; to change the key of a cluster, see \"Rotate the cluster key\" in docs/operations.md")
}

// setTimers writes the timers into the ha.cf of a machine that apply does not reach. Under
// a running daemon it leaves them, because apply changes those one node at a time. It returns
// the new text, or "".
func (o *options) setTimers(w *wish, self string, arbiter bool) (changed string, err error) {
	path, err := filepath.EvalSymlinks(filepath.Join(o.dir, "ha.cf"))
	if err != nil || len(w.Timers) == 0 {
		return "", err
	}
	unlock, err := atomicfile.Lock(path)
	if err != nil {
		return "", err
	}
	defer unlock()
	old, err := bounded.ReadFile(path, bounded.Config)
	if err != nil {
		return "", err
	}
	want := w.GivenTimers()
	other := want.Unlike(adminapi.ThisHost(self, string(old)).Timers())
	if len(other) == 0 {
		return "", nil
	}
	if c, err := client.Dial(o.env.RunDir); err == nil {
		if c.Close(); !arbiter {
			fmt.Fprintf(o.env.Stderr, "note: the daemon runs, so it is quorate apply that sets %v\n", other)
			return "", nil
		}
	}
	text := adminapi.WithTimers(string(old), want)
	conf, _, err := hacf.Parse(strings.NewReader(text), path)
	if err == nil {
		_, err = adminapi.Timing(conf)
	}
	if err != nil {
		return "", exitcode.Errorf(exitcode.Config, "%v does not fit the rest of ha.cf, which stays as it is: %w", other, err)
	}
	if o.dryRun {
		fmt.Fprintf(o.env.Stdout, "%s would get %v.\n", path, other)
		return text, nil
	}
	fi, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if err := adminapi.Replace(path, old, text, fi.Mode().Perm()); err != nil {
		return "", err
	}
	fmt.Fprintf(o.env.Stdout, "%s now has %v, for the next start.\n", path, other)
	return text, nil
}
