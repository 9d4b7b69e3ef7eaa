package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/version"
)

// serveArbiterStatus answers "quorate status" for the arbiter's own user until ctx ends.
func serveArbiterStatus(ctx context.Context, o Options, node *ccm.Node) error {
	path := health.ArbiterSocket(o.RunDir)
	if err := os.MkdirAll(o.RunDir, 0o755); err != nil {
		return err
	}
	if other, err := net.Dial("unix", path); err == nil {
		other.Close()
		return errors.New("another arbiter answers at " + path)
	}
	os.Remove(path) // left by a crash, if it is there
	ln, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	defer ln.Close()
	if err := os.Chmod(path, 0o600); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { ln.Close() })
	for {
		conn, err := ln.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		view, _ := node.View()
		if conn.SetDeadline(time.Now().Add(time.Second)) == nil {
			// A caller that has left needs no answer.
			_ = json.NewEncoder(conn).Encode(client.Status{Node: o.Self, Version: version.Version, View: view, Peers: node.Peers(), Electorate: node.Electorate()})
		}
		conn.Close()
	}
}
