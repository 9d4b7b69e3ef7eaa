package daemon

import (
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/finding"
)

// alertCheckEvery is the pause between two looks at the programs of alerts.
const alertCheckEvery = 3 * time.Second

// agentAccount returns the account of alert agents; nil is the daemon's own, if that is not root.
func agentAccount() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil
	}
	return agents.Credential(alertUser)
}

// programAccount returns the account for sendmail and the programs of "quorate alert add".
// A machine that never ran Heartbeat or Pacemaker may lack theirs.
func programAccount() (string, *syscall.Credential, error) {
	if account, err := agentAccount(); err == nil {
		return alertUser, account, nil
	}
	account, err := agents.Credential("nobody")
	return "nobody", account, err
}

// checkAlerts finds the alerts that cannot work on this node, before one is needed.
func (n *notifier) checkAlerts() {
	var programs alert.Programs
	for {
		config := n.config.Load()
		n.unfit.Store(new(n.inspect(config, &programs)))
		var again <-chan time.Time
		if len(config.targets)+len(config.agents) > 0 {
			again = time.After(alertCheckEvery)
		}
		select {
		case <-n.life.Done():
			return
		case <-n.recheck:
		case <-again:
		}
	}
}

func (n *notifier) inspect(config *alertConfig, programs *alert.Programs) (out finding.List) {
	report := func(name string, err error) {
		if err != nil && !slices.ContainsFunc(out, func(f finding.Finding) bool { return f.Object == name }) {
			out.Add(finding.AlertUnusable, name, n.d.opts.Self, err.Error())
		}
	}
	for _, t := range config.targets {
		job, err := n.job(t)
		if err == nil {
			err = t.Check(job.Secret)
		}
		if path := t.Needs(); err == nil && path != "" {
			user, account, missing := programAccount()
			if err = missing; err == nil {
				err = programs.Check(n.life, path, user, account)
			}
		}
		report(t.Name, err)
	}
	for _, a := range config.agents {
		account, err := agentAccount()
		if err == nil {
			err = programs.Check(n.life, a.Path, alertUser, account)
		}
		report(a.Alert, err)
	}
	return out
}

// findings returns the broken alerts of this node. It does no I/O.
func (n *notifier) findings() finding.List {
	out := slices.Clone(*n.unfit.Load())
	report := func(name string, err error) {
		if err != nil && !slices.ContainsFunc(out, func(f finding.Finding) bool { return f.Object == name }) {
			out.Add(finding.AlertFailed, name, n.d.opts.Self, err.Error())
		}
	}
	config := n.config.Load()
	for _, t := range config.targets {
		report(t.Name, n.courier.Failure(t.Name))
	}
	for _, a := range config.agents {
		report(a.Alert, n.d.alerts.Failure(a))
	}
	return out
}
