package daemon

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/alert/cibalert"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/events"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Questions between the notifiers.
const (
	askAlertClaim  = "alert-claim"  // answer an alert.Claim
	askAlertHealth = "alert-health" // take a healthNews, and answer with the alert.Health last told
)

// notifier delivers the alerts of "quorate alert add", and finds out which alerts are broken.
// While none is configured, its goroutines sleep.
type notifier struct {
	d       *Daemon
	courier *alert.Courier
	config  atomic.Pointer[alertConfig]
	// unfit has a finding for each alert that cannot work on this node.
	unfit atomic.Pointer[finding.List]
	// recheck and rejudge wake checkAlerts and watchHealth. hurry does so without the usual pause.
	recheck, rejudge, hurry chan struct{}
	life                    context.Context
	// reminded belongs to watchHealth.
	reminded time.Time

	mu   sync.Mutex
	told alert.Health
}

type alertConfig struct {
	cluster string
	targets []alert.Target
	agents  []cibalert.Agent
}

func newNotifier(life context.Context, d *Daemon) *notifier {
	n := &notifier{d: d, life: life, recheck: make(chan struct{}, 1), rejudge: make(chan struct{}, 1), hurry: make(chan struct{}, 1)}
	n.config.Store(new(alertConfig))
	n.unfit.Store(new(finding.List))
	n.courier = &alert.Courier{Deliver: n.deliver, Log: d.log,
		Rank: func() int { return max(0, slices.Index(n.members(), d.opts.Self)) },
		Ask: func(ctx context.Context, c alert.Claim) []alert.Answer {
			return askEach[alert.Answer](ctx, d, n.members(), askAlertClaim, apiserver.JSON(c, nil).Data)
		}}
	return n
}

func (n *notifier) configure(c *alertConfig) {
	n.config.Store(c)
	n.courier.Configure(n.life, c.targets)
	notice(n.recheck)
	notice(n.rejudge)
}

// members are the nodes of this partition, sorted, whether it has quorum or not.
func (n *notifier) members() []string {
	view, _ := n.d.cluster.View()
	return memberNames(view)
}

// askEach puts a question to the nodes other than this one, and returns the answers that come in time.
func askEach[T any](ctx context.Context, d *Daemon, nodes []string, what string, argument []byte) (answers []T) {
	ctx, cancel := context.WithTimeout(ctx, memberPatience)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, node := range nodes {
		if node == d.opts.Self {
			continue
		}
		wg.Go(func() {
			var answer T
			if json.Unmarshal(d.askNode(ctx, node, what, string(argument)).Data, &answer) == nil {
				mu.Lock()
				defer mu.Unlock()
				answers = append(answers, answer)
			}
		})
	}
	wg.Wait()
	return answers
}

func (n *notifier) claimed(text string) *client.Response {
	var claim alert.Claim
	if err := json.Unmarshal([]byte(text), &claim); err != nil {
		return apiserver.Refusal(err)
	}
	return apiserver.JSON(n.courier.Hear(claim), nil)
}

// tell posts events that have just happened. before is the view that preceded them, if
// this node has found them itself.
func (n *notifier) tell(entries []events.Entry, before *ccm.View) {
	if len(n.config.Load().targets) == 0 {
		return
	}
	for _, e := range entries {
		m, ok := alert.OfEvent(n.config.Load().cluster, e)
		// Each node of a partition notes its own loss of quorum. The view that they
		// had in common makes those one message.
		if len(e.Findings) > 0 {
			if ok = before != nil; ok {
				m.ID = fmt.Sprintf("no-quorum-%s-%d", before.DC, before.Instance.Number)
			}
		}
		if ok {
			n.courier.Post(m)
		}
		notice(n.rejudge)
	}
}

// job returns a target with what root has stored for it.
func (n *notifier) job(t alert.Target) (alert.Job, error) {
	if job, err := t.Job(n.d.secrets.learn(nil)); err == nil {
		return job, nil
	}
	stored, err := secrets.Load(secrets.File(n.d.opts.StateDir)) // just after the start
	if err != nil {
		return alert.Job{}, err
	}
	return t.Job(n.d.secrets.learn(stored))
}

// deliver makes one attempt in a process of its own, so that TLS and the list of authorities
// take neither the daemon's class nor its memory. The process outlives a daemon that stops.
func (n *notifier) deliver(ctx context.Context, t alert.Target, m alert.Message) error {
	job, err := n.job(t)
	if err != nil {
		return err
	}
	m.Node = n.d.opts.Self
	job.Message = m
	if t.Needs() != "" {
		if _, job.Account, err = programAccount(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), alert.Timeout+5*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/proc/self/exe", "alert", "deliver")
	cmd.Env, cmd.Stdin, cmd.WaitDelay = append(os.Environ(), "GOMAXPROCS=1"), bytes.NewReader(apiserver.JSON(job, nil).Data), time.Second
	why, _, err := realtime.Output(cmd)
	if why = strings.TrimSpace(why); why != "" {
		return errors.New(why)
	} else if err != nil {
		return fmt.Errorf("the process that delivers has failed: %w", err)
	}
	return nil
}

// test tries one alert from this node.
func (n *notifier) test(name string) error {
	ctx, cancel := context.WithTimeout(n.life, workPatience)
	defer cancel()
	d, config := n.d, n.config.Load()
	defer notice(n.recheck)
	for _, t := range config.targets {
		if t.Name == name {
			return n.courier.Test(ctx, t, alert.OfTest(config.cluster, d.opts.Self, name, time.Now()))
		}
	}
	id, _ := snapshot(d, func() string { return d.idOfNode(d.opts.Self) })
	return d.alerts.Test(ctx, name, cibalert.Event{Kind: cibalert.Node, Time: time.Now(), Node: d.opts.Self, NodeID: id, Desc: "member"})
}
