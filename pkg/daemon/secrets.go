package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/authkeys"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/internal/admin"
	"github.com/quorate/quorate/pkg/internal/secretstore"
)

// secretsRetry is the pause before secrets are sent again to a member that did not
// take them.
const secretsRetry = 5 * time.Second

// locateSecrets tells this process, and the guard that it starts, where the secrets are.
func locateSecrets(stateDir string) {
	if dir, err := filepath.Abs(stateDir); err == nil {
		os.Setenv(secretstore.Env, secretstore.File(dir))
	}
}

func (d *Daemon) updateSecrets(change func(secretstore.Set) secretstore.Set) error {
	adminFiles.Lock()
	defer adminFiles.Unlock()
	_, err := secretstore.Update(secretstore.File(d.opts.StateDir), change)
	return err
}

// setSecrets stores entries here and on every member.
func (d *Daemon) setSecrets(ctx context.Context, who caller, entries []secretstore.Entry) error {
	view, _ := d.cluster.View()
	if !view.Quorum {
		return cli.Exitf(cli.ExitQuorum, "secrets are changed only with quorum: %s", view.Reason)
	}
	if _, err := d.seal(nil); err != nil {
		return err
	}
	if err := d.updateSecrets(func(s secretstore.Set) secretstore.Set {
		for _, e := range entries {
			d.log.Info(fmt.Sprintf("%s (pid %d) changes the secret parameter %s of %s", who.user, who.pid, e.Name, e.Resource))
			s = s.With(e, time.Now())
		}
		return s
	}); err != nil {
		return err
	}
	if err := errors.Join(d.sendSecrets(ctx, view.Members)...); err != nil {
		return fmt.Errorf("not every member has the secrets; fix that and repeat the command:\n%w", err)
	}
	return nil
}

func (d *Daemon) seal(s secretstore.Set) ([]byte, error) {
	keys, _, err := authkeys.Load(filepath.Join(d.opts.ConfigDir, "authkeys"))
	if err != nil {
		return nil, err
	}
	return admin.Seal(keys, s)
}

func (d *Daemon) mergeSecrets(sealed []byte) error {
	keys, _, err := authkeys.Load(filepath.Join(d.opts.ConfigDir, "authkeys"))
	if err != nil {
		return err
	}
	theirs, err := admin.Unseal(keys, sealed)
	if err != nil {
		return err
	}
	return d.updateSecrets(theirs.Merge)
}

// sendSecrets sends all secrets to the members and returns the outcome for each.
func (d *Daemon) sendSecrets(ctx context.Context, to []ccm.Member) []error {
	var sealed []byte
	s, err := secretstore.Load(secretstore.File(d.opts.StateDir))
	if len(s) > 0 {
		sealed, err = d.seal(s)
	}
	errs := slices.Repeat([]error{err}, len(to))
	var wg sync.WaitGroup
	for i, m := range to {
		if sealed == nil || m.Name == d.opts.Self {
			continue
		}
		wg.Go(func() {
			if r := d.askAdmin(ctx, m.Name, &admin.Request{Action: admin.MergeSecrets, Sealed: sealed}); r.Code != 0 {
				errs[i] = cli.Exitf(r.Code, "%s: %s", m.Name, r.Error)
			}
		})
	}
	wg.Wait()
	return errs
}

// shareSecrets sends the secrets to the members of every new view, so that a node
// that was down, is new, or missed a change gets them without an administrator.
func (d *Daemon) shareSecrets(ctx context.Context) {
	var served ccm.Instance
	pending := map[ccm.Member]int{} // with the number of failed attempts
	for {
		view, changed := d.cluster.View()
		if view.Quorum && view.Instance != served {
			served = view.Instance
			clear(pending)
			for _, m := range view.Members {
				pending[m] = 0
			}
		}
		var retry <-chan time.Time
		if view.Quorum && len(pending) > 0 {
			to := slices.Collect(maps.Keys(pending))
			attempt, cancel := context.WithTimeout(ctx, askTimeout)
			go func() {
				select {
				case <-changed:
					cancel()
				case <-attempt.Done():
				}
			}()
			for i, err := range d.sendSecrets(attempt, to) {
				switch pending[to[i]]++; {
				case err == nil:
					delete(pending, to[i])
				case pending[to[i]] == 1: // the owner goroutine may not have seen the view yet
					retry = time.After(secretsRetry / 50)
				case pending[to[i]] == 3:
					d.log.Warn(fmt.Sprintf("the secrets cannot be copied to %s: %v", to[i].Name, err))
				}
			}
			cancel()
			if retry == nil && len(pending) > 0 {
				retry = time.After(secretsRetry)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-retry:
		}
	}
}
