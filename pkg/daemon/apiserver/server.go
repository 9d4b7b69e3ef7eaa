// Package apiserver is the daemon's side of [client]: it listens on the socket for commands, the
// console's socket and the TLS port, finds out who asks, bounds what a caller can cost, and
// authorizes each request. It serves documents and logins itself; a [Node] gets the other
// requests, and only those that were allowed.
package apiserver

import (
	"context"
	"log/slog"
	"net"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// Node is the daemon behind a server. Its methods are called on the goroutines of the connections.
type Node interface {
	// Document returns the CIB and a channel that is closed when it changes; nil once Done is closed.
	Document() (*cib.Element, <-chan struct{})
	Peers() []client.Peer
	// Serve answers an authorized request. view is what the caller may see.
	Serve(ctx context.Context, who Caller, view access.View, req *client.Request, reply func(*client.Response) error) error
	Done() <-chan struct{}
}

// Config says where a server lives.
type Config struct {
	Self                        string
	RunDir, StateDir, ConfigDir string
	Log                         *slog.Logger
}

// Server serves the clients of one daemon.
type Server struct {
	cfg       Config
	node      Node
	admission *admission
	logins    accounts.Gate
	socket    net.Listener
	remote    *remote
}

// Listen makes the socket for commands, which fails if another daemon answers there.
// Clients wait until [Server.Start].
func Listen(cfg Config, conf *hacf.Config) (*Server, error) {
	s := &Server{cfg: cfg, admission: newAdmission(conf, cfg.Log)}
	s.logins.Dir = cfg.ConfigDir
	var err error
	s.socket, err = listen(cfg.RunDir, s.admission.open)
	return s, err
}

// Close removes the socket for commands.
func (s *Server) Close() error { return s.socket.Close() }

// Start serves clients until ctx ends.
func (s *Server) Start(ctx context.Context, node Node) {
	s.node = node
	commands := &listener{ln: s.socket, log: s.cfg.Log, admits: s.admission.admits, handle: s.serve}
	s.remote = newRemote(s, commands.session)
	go commands.serveAt(ctx, s.cfg.RunDir, s.admission.open)
	go s.serveConsole(ctx)
	go s.remote.run(ctx)
}

// Configure opens or closes the TLS port as a configuration says. One goroutine may call it.
func (s *Server) Configure(root *cib.Element) { s.remote.set(root) }

func (s *Server) serve(ctx context.Context, peer Caller, req *client.Request, reply func(*client.Response) error) error {
	document := func() *cib.Element {
		root, _ := s.node.Document()
		return root
	}
	who, view, err := s.authorize(peer, req, document)
	if err != nil {
		return reply(Refusal(err))
	}
	switch req.Verb {
	case client.VerbCIB:
		root := view.Root
		if root == nil {
			root = document()
		}
		if root == nil {
			return reply(ShuttingDown())
		}
		if req.NoHistory {
			root = withoutHistories(root)
		}
		answer := Printed(root)
		answer.Partial = !view.All
		return reply(answer)
	case client.VerbWatch, client.VerbSubscribe:
		return s.follow(ctx, peer, req, reply)
	case access.VerbLogin:
		return reply(s.consoleLogin(req))
	case access.VerbVisit:
		return reply(consoleVisit(who, document()))
	case access.VerbLink:
		return reply(s.consoleLink(who, req))
	case access.VerbLinks:
		return reply(JSON(s.linksOf(who, document()), nil))
	case access.VerbRevokeLink:
		return reply(s.revokeLink(s.linksOf(who, document()), req))
	}
	return s.node.Serve(ctx, who, view, req, reply)
}
