package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/health"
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
	out.Arbiter = w.isArbiter(self)
	have, err := o.existing()
	if err != nil {
		return out, exitcode.Errorf(exitcode.CantCreate, "%w", err)
	}
	unmet, left, err := o.compare(ctx, w, self, have)
	// A removed machine whose files still fit is taken back as it is.
	if outdated := err != nil || len(left) > 0 || len(have) < 2; o.reset || w.fromFile && outdated && o.wasRemoved() {
		err = o.startAnew(w, self, have)
		out.Changed = err == nil
		return out, err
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
	if unmet.Timers != nil || unmet.Lines != nil {
		text, err := o.rewrite(self, unmet)
		if err != nil {
			return out, err
		}
		out.Changed, p.copied["ha.cf"] = true, []byte(text)
	}
	if len(left) > 0 {
		fmt.Fprintf(o.env.Stderr, "note: this machine is in a cluster, so it is quorate apply that changes:\n  %s\n", strings.Join(left, "\n  "))
		if runs, _ := o.standing(); !runs {
			fmt.Fprintln(o.env.Stderr, "If it was removed while it was down, repeat this command with --reset.")
		}
	} else if !out.Changed {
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

// standing tells whether a daemon or arbiter runs on this machine, and whether one has ever run.
func (o *options) standing() (runs, ran bool) {
	if c, err := client.Dial(o.env.RunDir); err == nil {
		return c.Close() == nil, true
	}
	if c, err := net.Dial("unix", health.ArbiterSocket(o.env.RunDir)); err == nil {
		return c.Close() == nil, true
	}
	return false, len(o.stores()) > 0
}

// compare returns what init has to change in ha.cf, and the differences that it leaves to apply. A machine that
// has been in a cluster gets its changes from there: one made here alone could cut it off from the others.
func (o *options) compare(ctx context.Context, w *wish, self string, have map[string][]byte) (unmet adminapi.Change, left []string, err error) {
	confPath, keyPath := filepath.Join(o.dir, "ha.cf"), filepath.Join(o.dir, "authkeys")
	refuse := func(path string, why error) (adminapi.Change, []string, error) {
		return unmet, nil, fmt.Errorf("%w\n%s exists: nothing was written; to start anew move it away, or undo an earlier init with: quorate init --undo", why, path)
	}
	runs, ran := o.standing()
	member := ran && w.fromFile
	if text := have["ha.cf"]; text != nil {
		conf, _, err := hacf.Parse(bytes.NewReader(text), confPath)
		switch {
		case err != nil:
		case !conf.CRM.Enabled():
			err = errors.New("this node is set up for haresources")
		case w.cluster != "" && w.cluster != conf.Cluster:
			err = fmt.Errorf("ha.cf calls the cluster %s, and the nodes know each other by that; to rename it for alerts, run: quorate option set cluster-name=%s", conf.Cluster, w.cluster)
		case have["authkeys"] == nil && w.authkeys == "":
			err = fmt.Errorf("%s is missing, and a new key would not be the cluster's; copy it from another node", keyPath)
		}
		if err != nil {
			return refuse(confPath, err)
		}
		here := admin.Resolving(ctx).Alone(*adminapi.ThisHost(self, string(text)))
		if name := strings.ToLower(self); member && (conf.HasNode(name) && w.isArbiter(self) || conf.HasArbiter(name) && w.isNode(self)) {
			return unmet, nil, fmt.Errorf("%s cannot change between node and arbiter while it is a member: first apply a file without it.\n"+
				"If it was removed while it was down, repeat this command with --reset. Nothing was written.", self)
		}
		here.Unstarted = !ran
		wanted, ds := w.Wanted(w.source, here)
		if err := diag.Refusal(ds); err != nil && !member {
			return refuse(confPath, err)
		}
		var own adminapi.Change
		if !runs {
			own.Timers, wanted.Timers = wanted.Timers, nil
		}
		if !ran {
			own.Lines, wanted.Lines = wanted.Lines, nil
		}
		unmet, _ = here.Unmet(own)
		_, lines := here.Unmet(wanted)
		for _, l := range lines {
			left = append(left, l.Sign+" "+l.Text)
		}
		if len(left) > 0 && !member {
			return refuse(confPath, fmt.Errorf("ha.cf differs from %s; in a running cluster, quorate apply or quorate node changes that:\n  %s", w.source, strings.Join(left, "\n  ")))
		}
	}
	if have["authkeys"] != nil {
		if err := hasKey(keyPath, w.authkeys); errors.Is(err, errOtherKey) && member {
			left = append(left, "~ authkey (if the cluster has retired this machine's key, delete "+keyPath+" and repeat this)")
		} else if err != nil {
			return refuse(keyPath, err)
		}
	}
	return unmet, left, nil
}

var errOtherKey = errors.New("this node has another key; quorate apply or quorate key rotate changes the key of a running cluster")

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
	return errOtherKey
}

// rewrite changes the ha.cf of a machine where no daemon runs, and returns the new text.
func (o *options) rewrite(self string, c adminapi.Change) (string, error) {
	path, err := filepath.EvalSymlinks(filepath.Join(o.dir, "ha.cf"))
	if err != nil {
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
	text, err := adminapi.ThisHost(self, "").Rewrite(string(old), c)
	if err != nil {
		return "", err
	}
	conf, _, err := hacf.Parse(strings.NewReader(text), path)
	if err == nil {
		_, err = adminapi.Timing(conf)
	}
	if err != nil {
		return "", exitcode.Errorf(exitcode.Config, "the change does not fit the rest of ha.cf, which stays as it is: %w", err)
	}
	if o.dryRun {
		fmt.Fprintf(o.env.Stdout, "%s would get the timers and lines of the file.\n", path)
		return text, nil
	}
	fi, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if err := adminapi.Replace(path, old, text, fi.Mode().Perm()); err != nil {
		return "", err
	}
	fmt.Fprintf(o.env.Stdout, "%s is updated for the next start.\n", path)
	return text, nil
}
