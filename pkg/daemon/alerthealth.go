package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/health/events"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

const (
	// toldFile, in the state directory, has the alert.Health that was last told, so that
	// it is not told again after a restart.
	toldFile = "alerted.json"
	// judgeEvery is the pause between two verdicts in a cluster at rest, judgeSoon the least.
	judgeEvery = 20 * time.Second
	judgeSoon  = alert.Settle / 2
)

// healthNews goes from the node that judges to the others, which deliver the message if it cannot.
type healthNews struct {
	Told    alert.Health   `json:"told"`
	Message *alert.Message `json:"message,omitempty"`
	// Reminder has a field of its own, because an earlier release would send a Message to everybody.
	Reminder *alert.Message `json:"reminder,omitempty"`
}

// learn takes what another node knows to have been told, and returns the newest.
func (n *notifier) learn(told alert.Health) alert.Health {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.told = n.told.Newer(told)
	return n.told
}

func (n *notifier) heard(text string) *client.Response {
	var news healthNews
	if err := json.Unmarshal([]byte(text), &news); err != nil {
		return apiserver.Refusal(err)
	}
	if news.Message != nil {
		n.courier.Post(*news.Message)
		notice(n.rejudge) // which stores it
	}
	if news.Reminder != nil {
		n.courier.Remind(*news.Reminder)
	}
	return apiserver.JSON(n.learn(news.Told), nil)
}

// exchange brings this node and others to the same knowledge, and reports whether any answered.
func (n *notifier) exchange(nodes []string, news healthNews) bool {
	news.Told = n.learn(news.Told)
	answers := askEach[alert.Health](n.life, n.d, nodes, askAlertHealth, apiserver.JSON(news, nil).Data)
	for _, told := range answers {
		n.learn(told)
	}
	return len(answers) > 0
}

// watchHealth posts the changes of the cluster's health.
func (n *notifier) watchHealth(verdict func(context.Context) (*health.Report, error), log *events.Log) {
	path := filepath.Join(n.d.opts.StateDir, toldFile)
	var stored alert.Health
	if text, err := bounded.ReadFile(path, bounded.State); err == nil && json.Unmarshal(text, &stored) == nil {
		n.learn(stored)
	}
	var watch alert.Watch
	for {
		var again <-chan time.Time
		if len(n.config.Load().targets) > 0 {
			n.judge(&watch, verdict, log)
			if told := n.learn(stored); told != stored {
				if err := atomicfile.Durable(path, apiserver.JSON(told, nil).Data, 0o600); err != nil {
					n.d.log.Warn(fmt.Sprintf("the last alert about health may be sent again after a restart: %v", err))
				}
				stored = told
			}
			if watch.Pending() {
				notice(n.rejudge)
			}
			again = time.After(judgeEvery)
			select {
			case <-time.After(judgeSoon):
			case <-n.hurry:
				continue
			case <-n.life.Done():
			}
		}
		select {
		case <-n.life.Done():
			return
		case <-n.rejudge:
		case <-n.hurry:
		case <-again:
		}
	}
}

// judge looks at the health, unless a node with a lower name does.
func (n *notifier) judge(watch *alert.Watch, verdict func(context.Context) (*health.Report, error), log *events.Log) {
	d := n.d
	view, _ := d.cluster.View()
	members := memberNames(view)
	lower := members[:max(0, slices.Index(members, d.opts.Self))]
	// A node that has just started has no quorum yet, and a node that stays alone says so later.
	starting := !view.Quorum && time.Since(d.info.started) < d.info.conf.Initdead
	if starting || slices.ContainsFunc(lower, func(node string) bool { return n.exchange([]string{node}, healthNews{}) }) {
		*watch = alert.Watch{}
		return
	}
	ctx, cancel := context.WithTimeout(n.life, workPatience)
	defer cancel()
	report, err := verdict(ctx)
	if n.life.Err() != nil {
		return
	}
	var found finding.List
	if err != nil {
		found.Add(finding.HealthUnknown, err.Error())
	} else {
		found = report.Findings
	}
	n.exchange(members, healthNews{})
	found = watch.WithMissed(found, log.Entries(), time.Now())
	if m, told := watch.Observe(n.config.Load().cluster, n.learn(alert.Health{}), found, time.Now()); m != nil {
		n.courier.Post(*m)
		n.exchange(members, healthNews{Told: told, Message: m})
	} else {
		n.remind(members, found)
	}
}

// remind repeats the faults that last, for the receivers that would forget them.
func (n *notifier) remind(members []string, found finding.List) {
	config := n.config.Load()
	if !slices.ContainsFunc(config.targets, alert.Target.Reminded) || time.Since(n.reminded) < judgeEvery/2 {
		return
	}
	if m := alert.Reminder(config.cluster, n.learn(alert.Health{}), found, time.Now()); m != nil {
		n.reminded = time.Now()
		n.courier.Remind(*m)
		n.exchange(members, healthNews{Reminder: m})
	}
}
