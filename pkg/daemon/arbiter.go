package daemon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/realtime"
	"github.com/quorate/quorate/pkg/sys/version"
)

// DefaultArbiterDir is where an arbiter keeps what must survive.
var DefaultArbiterDir = filepath.Join(paths.State, "arbiter")

// runArbiter is the third voter of two nodes: it promises views, keeps the configuration on its
// disk, confirms leases, and runs nothing. It returns when it cannot start, or when ctx has ended
// and the nodes can do without its vote. When hurry ends too, it does not wait for them.
func runArbiter(ctx, hurry context.Context, o Options, log *slog.Logger) error {
	s := new(settings)
	conf, remarks, err := hacf.Load(filepath.Join(o.ConfigDir, "ha.cf"), o.Self, hacf.Options{})
	report(log, remarks)
	if err != nil {
		return err
	}
	if s.conf = conf; !conf.HasArbiter(o.Self) {
		return fmt.Errorf("%s: %s is no arbiter; add on all nodes and here: arbiter %s", conf.File, o.Self, o.Self)
	}
	keys, remarks, err := authkeys.Load(filepath.Join(o.ConfigDir, "authkeys"))
	report(log, remarks)
	if err != nil {
		return err
	}
	s.keys = *keys
	timing, err := newTiming(conf)
	if err != nil {
		return err
	}
	o.outlets.style(conf)
	salvage(o.StateDir, log)
	life, end := context.WithCancel(context.Background())
	defer end()
	state := nodecore.NewState(func() {}, func() {})
	cc, err := ccmConfig(life, s, o, state, timing, log)
	if err != nil {
		return err
	}
	enterRealtime(conf, timing, log.With("component", "heartbeat"))
	node, err := ccm.Start(life, cc)
	if err != nil {
		return err
	}
	if conf.Log.Brief {
		go logViews(life, node, log)
	}
	log.Info(fmt.Sprintf("Starting arbiter %s of the cluster %s, version %s. %s", o.Self, conf.Cluster, version.Version, timing.Sentence()))
	if o.RunDir != "" {
		go func() {
			if err := serveArbiterStatus(life, o, node); err != nil {
				log.Warn("quorate status will not find this arbiter: " + err.Error())
			}
		}()
	}
	restart := make(chan struct{})
	o.NoWatchdog = true
	reloader := newReloader(o, s, log)
	reloader.peers, reloader.electorate = node.Peers, node.Electorate
	files, err := keepFiles(reloader, node, func() bool { return true }, func(ctx context.Context) error {
		if err := checkNewProgram(ctx); err != nil {
			return err
		}
		close(restart)
		return nil
	})
	if err != nil {
		return err
	}
	go files.Run(life)
	for {
		select {
		case msg := <-node.Receive():
			files.Receive(msg)
			arbiterHost{node}.answer(msg)
			continue
		case <-restart:
			return restartArbiter(o, node)
		case <-node.Done():
			return fmt.Errorf("the membership layer of this arbiter has stopped: %w", node.Err())
		case <-ctx.Done():
		}
		break
	}
	keepVoting(hurry, node, log, &nodecore.LeavingArbiter{Self: ccm.Member{Name: o.Self, Incarnation: node.Incarnation()},
		Deadtime: timing.Deadtime, Since: time.Now(), State: state, Host: arbiterHost{node}})
	closing, cancel := context.WithTimeout(context.Background(), leaveBound)
	defer cancel()
	if err := node.Leave(closing, true); err != nil {
		log.Warn(err.Error(), "component", "ccm")
	}
	if err := node.Close(); err != nil {
		return err
	}
	log.Info("Arbiter " + o.Self + " shutdown complete.")
	return nil
}

// restartArbiter replaces this program by itself, without leaving the cluster. It returns only if that fails.
func restartArbiter(o Options, node *ccm.Node) error {
	self, err := installedProgram()
	if err := cmp.Or(err, node.Close()); err != nil {
		return err
	}
	o.outlets.flush(20 * time.Millisecond)
	return realtime.Unprotected(func() error { return syscall.Exec(self, os.Args, os.Environ()) })
}

// arbiterHost implements [nodecore.ArbiterHost].
type arbiterHost struct{ *ccm.Node }

func (arbiterHost) NewID() string { return uuid.New().String() }

func (h arbiterHost) answer(msg ccm.Message) {
	if answer := nodecore.ArbiterAnswer(msg.Payload); answer != nil {
		h.Send(msg.From, answer)
	}
}

// keepVoting returns when the arbiter can leave without hurrying the stops of a node.
func keepVoting(hurry context.Context, node *ccm.Node, log *slog.Logger, leaving *nodecore.LeavingArbiter) {
	poll := time.NewTicker(nodecore.ArbiterPoll)
	defer poll.Stop()
	for logged := ""; ; {
		select {
		case msg := <-node.Receive():
			arbiterHost{node}.answer(msg)
		case <-node.Done():
			return
		case <-hurry.Done():
			return
		case now := <-poll.C:
			view, _ := node.View()
			needed, awaited := leaving.Needed(now, view)
			if !needed {
				return
			}
			if awaited != "" && awaited != logged {
				logged = awaited
				log.Info("this arbiter keeps voting until " + awaited + ", which is leaving too, has stopped its resources")
			}
		}
	}
}

// NewArbiterCommand returns "quorate arbiter".
func NewArbiterCommand(env *cli.Env) *cobra.Command {
	o := Options{RunDir: env.RunDir}
	c := &cobra.Command{
		Use:   "arbiter",
		Short: "a third voter for two nodes, which runs nothing, in the foreground",
		Long: `arbiter is the third voter of a cluster of two nodes: with it only one side of
a partition can have a majority, so the other side stops its resources even
without fencing. It votes, keeps a copy of the configuration, and runs nothing.

Add it to the cluster file or with quorate node add --arbiter, and give it the
nodes' ha.cf and authkeys with quorate init --file or quorate join. Later changes
of them reach it as they reach a node. Its log goes to
standard error.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return o.foreground(env, cmd.Context(), func(ctx, hurry context.Context, log *slog.Logger) error {
				return runArbiter(ctx, hurry, o, log)
			})
		},
	}
	f := c.Flags()
	f.StringVar(&o.ConfigDir, "config-dir", paths.Config, "directory of ha.cf and authkeys")
	f.StringVar(&o.StateDir, "state-dir", DefaultArbiterDir, "directory of its own store, cluster.db")
	f.StringVar(&o.Self, "node", "", "name of this arbiter (default: uname -n)")
	f.BoolVar(&o.Debug, "debug", false, "log more")
	return c
}
