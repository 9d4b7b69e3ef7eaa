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
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// secretsRetry is the pause before secrets are sent again to a member that did not
// take them, and between two looks at their file.
const secretsRetry = 5 * time.Second

// locateSecrets tells this process, and the guard that it starts, where the secrets are.
func locateSecrets(stateDir string) {
	if dir, err := filepath.Abs(stateDir); err == nil {
		os.Setenv(secrets.Env, secrets.File(dir))
	}
}

// storeSecrets brings the file up to date with the secrets that this daemon knows, and returns them.
func (d *Daemon) storeSecrets() (secrets.Set, error) {
	adminFiles.Lock()
	defer adminFiles.Unlock()
	file := secrets.File(d.opts.StateDir)
	have, err := secrets.Load(file)
	all := d.secrets.learn(have)
	if !slices.Equal(all, have) {
		_, err = secrets.Update(file, all.Merge)
	}
	switch news := d.secrets.stored(err); {
	case news && err != nil:
		d.log.Warn(fmt.Sprintf("the secrets cannot be stored: %v", err))
	case news:
		d.log.Info("the secrets are stored again")
	}
	return all, err
}

// changeSecrets makes new versions of entries. If they cannot be stored, nothing is changed.
func (d *Daemon) changeSecrets(who apiserver.Caller, entries []secrets.Entry) (secrets.Set, error) {
	adminFiles.Lock()
	defer adminFiles.Unlock()
	all, err := secrets.Update(secrets.File(d.opts.StateDir), func(s secrets.Set) secrets.Set {
		s = d.secrets.learn(s)
		for _, e := range entries {
			d.log.Info(fmt.Sprintf("%s (pid %d) changes the secret parameter %s of %s", who.User, who.PID, e.Name, e.Resource))
			s = s.With(e, time.Now())
		}
		return s
	})
	if err != nil {
		return nil, err
	}
	return d.secrets.learn(all), nil
}

// setSecrets stores entries here and on every member.
func (d *Daemon) setSecrets(ctx context.Context, who apiserver.Caller, entries []secrets.Entry) error {
	view, _ := d.cluster.View()
	if !view.Quorum {
		return exitcode.Errorf(exitcode.Quorum, "secrets are changed only with quorum: %s", view.Reason)
	}
	if _, err := d.seal(nil); err != nil {
		return err
	}
	all, err := d.changeSecrets(who, entries)
	if err != nil {
		return err
	}
	if err := errors.Join(d.sendSecrets(ctx, all, view.Members)...); err != nil {
		return fmt.Errorf("not every member has the secrets; fix that and repeat the command:\n%w", err)
	}
	return nil
}

func (d *Daemon) seal(s secrets.Set) ([]byte, error) {
	keys, _, err := authkeys.Load(filepath.Join(d.opts.ConfigDir, "authkeys"))
	if err != nil {
		return nil, err
	}
	return adminapi.Seal(keys, s)
}

func (d *Daemon) mergeSecrets(sealed []byte) error {
	keys, _, err := authkeys.Load(filepath.Join(d.opts.ConfigDir, "authkeys"))
	if err != nil {
		return err
	}
	theirs, err := adminapi.Unseal(keys, sealed)
	if err != nil {
		return err
	}
	d.secrets.learn(theirs)
	_, err = d.storeSecrets()
	return err
}

// sendSecrets sends all secrets to the members and returns the outcome for each.
func (d *Daemon) sendSecrets(ctx context.Context, s secrets.Set, to []ccm.Member) []error {
	var sealed []byte
	var err error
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
			if r := d.askAdmin(ctx, m.Name, &adminapi.Request{Action: adminapi.MergeSecrets, Sealed: sealed}); r.Code != 0 {
				errs[i] = exitcode.Errorf(r.Code, "%s: %s", m.Name, r.Error)
			}
		})
	}
	wg.Wait()
	return errs
}

// shareSecrets keeps the file up to date, and sends the secrets to the members after every
// change and in every new view until each has stored them. Every node does that, so a
// change is not lost with the node that made it.
func (d *Daemon) shareSecrets(ctx context.Context) {
	var served ccm.Instance
	var shared secrets.Set
	pending := map[ccm.Member]int{} // with the number of failed attempts
	for {
		all, unstored := d.storeSecrets()
		view, changed := d.cluster.View()
		if view.Quorum && (view.Instance != served || !slices.Equal(all, shared)) {
			served, shared = view.Instance, all
			clear(pending)
			for _, m := range view.Members {
				if m.Name != d.opts.Self {
					pending[m] = 0
				}
			}
		}
		pause := secretsRetry
		if view.Quorum && len(pending) > 0 {
			pause = d.offerSecrets(ctx, all, pending, changed)
		}
		var retry <-chan time.Time
		if len(all) > 0 || unstored != nil { // a cluster without secrets stays asleep
			retry = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-d.secrets.changed:
		case <-retry:
		}
	}
}

// offerSecrets makes one attempt for each pending member, which a change of the view cuts
// short, and returns the pause before the next.
func (d *Daemon) offerSecrets(ctx context.Context, all secrets.Set, pending map[ccm.Member]int, changed <-chan struct{}) time.Duration {
	attempt, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	go func() {
		select {
		case <-changed:
			cancel()
		case <-attempt.Done():
		}
	}()
	to, pause := slices.Collect(maps.Keys(pending)), secretsRetry
	for i, err := range d.sendSecrets(attempt, all, to) {
		switch pending[to[i]]++; {
		case err == nil:
			delete(pending, to[i])
		case pending[to[i]] == 1: // the owner goroutine may not have seen the view yet
			pause = secretsRetry / 50
			continue
		case errors.Is(attempt.Err(), context.Canceled):
			continue
		}
		if d.secrets.sent(to[i].Name, err) {
			d.log.Warn(fmt.Sprintf("the secrets cannot be copied to %s: %v", to[i].Name, err))
		}
	}
	return pause
}
