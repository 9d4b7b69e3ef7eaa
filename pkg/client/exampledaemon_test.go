package client_test

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
)

// exampleDaemon is the daemon's real API server, in front of a cluster in which alice runs and bob is down.
type exampleDaemon struct {
	runDir string
	ctx    context.Context
	stop   func()

	mu      sync.Mutex
	root    *cib.Element
	changed chan struct{}
}

func startDaemon() *exampleDaemon {
	root, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="4" num_updates="0"><configuration><crm_config/>
		<nodes><node id="1" uname="alice"/><node id="2" uname="bob"/></nodes><resources/><constraints/></configuration><status/></cib>`), "example")
	if err != nil {
		log.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "quorate-example-")
	if err != nil {
		log.Fatal(err)
	}
	server, err := apiserver.Listen(apiserver.Config{Self: "alice", RunDir: dir, StateDir: dir, ConfigDir: dir, Log: slog.New(slog.DiscardHandler)}, &hacf.Config{})
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	d := &exampleDaemon{runDir: dir, ctx: ctx, root: root, changed: make(chan struct{}), stop: func() {
		cancel()
		server.Close()
		os.RemoveAll(dir)
	}}
	server.Start(ctx, d)
	return d
}

// addResource edits the configuration as an administrator would.
func (d *exampleDaemon) addResource(id string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	root, err := cib.ApplyOp(d.root, cib.Op{Verb: cib.VerbCreate, Scope: "resources", XML: cib.New("primitive", "id", id, "class", "systemd", "type", id)})
	if err != nil {
		log.Fatal(err)
	}
	close(d.changed)
	d.root, d.changed = root, make(chan struct{})
}

func (d *exampleDaemon) Document() (*cib.Element, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.root, d.changed
}

func (d *exampleDaemon) Peers() []client.Peer {
	return []client.Peer{{Name: "alice", Type: "normal", Status: "active"}, {Name: "bob", Type: "normal", Status: "dead"}}
}

func (d *exampleDaemon) Serve(context.Context, apiserver.Caller, access.View, *client.Request, func(*client.Response) error) error {
	return errors.ErrUnsupported
}

func (d *exampleDaemon) Done() <-chan struct{} { return d.ctx.Done() }
