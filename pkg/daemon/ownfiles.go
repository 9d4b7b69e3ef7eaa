package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/daemon/filesync"
	"github.com/quorate/quorate/pkg/node/controller"
	v1 "github.com/quorate/quorate/pkg/node/v1"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// ownFiles are the ha.cf and authkeys of a node or arbiter. It implements [filesync.Machine].
type ownFiles struct {
	*reloader
	settled func() bool
	inPlace func(context.Context) error
}

func keepFiles(r *reloader, cluster *ccm.Node, settled func() bool, restart func(context.Context) error) (*filesync.Keeper, error) {
	return filesync.New(filesync.Config{Self: r.opts.Self, StateDir: r.opts.StateDir, HACF: string(r.hacf), Deadtime: r.conf.Deadtime,
		Cluster: cluster, Machine: ownFiles{r, settled, restart}, Log: r.log})
}

// restPatience bounds the wait for the controller, which a long transition or a stalled join must not prolong for ever.
const restPatience = 3 * time.Second

// atRest returns a test of whether this node has a lease, has joined the DC and, if it is the DC, has nothing to do.
func (d *Daemon) atRest() func() bool {
	var busySince time.Time // belongs to the owner goroutine
	return func() bool {
		lease, _ := d.cluster.Lease()
		rests, _ := snapshot(d, func() bool {
			if state := d.machine.State(); state == controller.Idle || state == controller.NotDC {
				busySince = time.Time{}
			} else if busySince.IsZero() {
				busySince = time.Now()
			}
			return busySince.IsZero() || time.Since(busySince) > restPatience
		})
		return lease.Valid && rests
	}
}

func (f ownFiles) Settled() bool                        { return f.settled() }
func (f ownFiles) Keys() link.Keys                      { return *f.keys.Load() }
func (f ownFiles) PeerKeys() (map[string]string, error) { return f.links().PeerKeys() }
func (f ownFiles) Leave() error                         { return syscall.Kill(os.Getpid(), syscall.SIGTERM) }

// edit calls a function with the real path of a file, which it has to itself.
func (f ownFiles) edit(name string, change func(path string) error) error {
	path, err := filepath.EvalSymlinks(filepath.Join(f.opts.ConfigDir, name))
	if err != nil {
		return err
	}
	unlock, err := atomicfile.Lock(path)
	if err != nil {
		return err
	}
	defer unlock()
	return change(path)
}

// errEdited keeps a change from loading or overwriting an edit that was in no plan.
func errEdited(path string) error {
	return exitcode.Errorf(exitcode.Config, "%s was edited after the daemon had read it; run quorate reload there, or undo the edit", path)
}

// unedited fails unless authkeys has the keys that are in use.
func (f ownFiles) unedited(path string) error {
	stored, _, err := authkeys.Load(path)
	if err == nil && !slices.Equal(stored.Digests(), f.Keys().Digests()) {
		return errEdited(path)
	}
	return err
}

func (f ownFiles) SetKeys(keys link.Keys) error {
	return f.edit("authkeys", func(path string) error {
		if err := cmp.Or(keys.Validate(), f.unedited(path)); err != nil {
			return err
		}
		if err := atomicfile.Durable(path, authkeys.Format(keys), 0o600); err != nil {
			return err
		}
		f.keys.Store(&keys)
		return f.links().SetKeys(keys)
	})
}

func (f ownFiles) Check(c adminapi.Change) error {
	if c.Key != nil {
		return f.edit("authkeys", f.unedited)
	}
	return f.edit("ha.cf", func(path string) error {
		_, _, err := f.draft(path, c)
		return err
	})
}

// draft returns ha.cf without and with a change, unless the daemon would refuse the result.
func (f ownFiles) draft(path string, c adminapi.Change) (old []byte, text string, err error) {
	if old, err = bounded.ReadFile(path, bounded.Config); err != nil {
		return nil, "", err
	}
	host := adminapi.ThisHost(f.opts.Self, "")
	if text, err = host.Rewrite(string(old), c); err != nil {
		return nil, "", err
	}
	if planned, _ := host.Rewrite(string(f.hacf), c); !adminapi.SameDirectives(text, planned) {
		return nil, "", errEdited(path)
	}
	if again, _ := host.Rewrite(text, c); !adminapi.SameDirectives(text, again) { // the daemon would restart for ever
		return nil, "", exitcode.Errorf(exitcode.Config, "the change contradicts itself")
	}
	draft := path + ".new"
	if err := os.WriteFile(draft, []byte(text), 0o600); err != nil {
		return nil, "", err
	}
	defer os.Remove(draft)
	conf, _, err := hacf.Load(draft, f.opts.Self, hacf.Options{Haresources: filepath.Join(f.opts.ConfigDir, "haresources")})
	if err == nil {
		_, err = newTiming(conf)
	}
	if err == nil {
		// The cluster agrees on the voters only after this check. The restart compares them.
		conf.Nodes, conf.Arbiters, conf.Weights = f.conf.Nodes, f.conf.Arbiters, f.conf.Weights
		var plan *v1.Plan
		if !conf.HasArbiter(f.opts.Self) {
			plan, err = loadPlan(conf, f.opts.ConfigDir)
			err = cmp.Or(err, canServeMetrics(conf.Metrics, f.conf.Metrics))
		}
		err = cmp.Or(err, f.admit(conf, plan))
	}
	if err != nil {
		return nil, "", exitcode.Errorf(exitcode.Config, "%s", strings.ReplaceAll(err.Error(), draft, path))
	}
	return old, text, nil
}

func (f ownFiles) Restart(ctx context.Context, c adminapi.Change) error {
	var undo func(path string) error
	if err := f.edit("ha.cf", func(path string) error {
		old, text, err := f.draft(path, c)
		if err != nil {
			return err
		}
		fi, err := os.Stat(path)
		if err != nil {
			return err
		}
		undo = func(path string) error { return atomicfile.Durable(path, old, fi.Mode().Perm()) }
		f.log.Info(fmt.Sprintf("updating %s with the change that root has made for the cluster", path))
		return adminapi.Replace(path, old, text, fi.Mode().Perm())
	}); err != nil {
		return err
	}
	if err := f.inPlace(ctx); err != nil {
		return errors.Join(err, f.edit("ha.cf", undo))
	}
	return nil
}
