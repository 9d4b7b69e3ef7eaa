package apiserver

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/cputime"
)

// peerPoll is how often a subscription looks at the status of the nodes, which
// changes on the goroutines of the membership layer.
const peerPoll = 200 * time.Millisecond

// followShare keeps the work for one client to that part of the time, while a large cluster changes.
const followShare = 10

// reauthorizeEvery is how long a revoked account keeps a connection on which nothing is sent.
const reauthorizeEvery = time.Second

// follow serves VerbWatch, which sends the document now and after every change, and
// VerbSubscribe, which sends the document and the peers, and then what changes. Each document
// is authorized anew.
func (s *Server) follow(ctx context.Context, peer Caller, req *client.Request, reply func(*client.Response) error) error {
	var poll, reauthorize <-chan time.Time
	if req.Verb == client.VerbSubscribe {
		poll = time.Tick(peerPoll)
	}
	if !peer.isRoot() || req.As != "" {
		reauthorize = time.Tick(reauthorizeEvery)
	}
	var sent subscriber
	root, news := s.node.Document()
	for root != nil {
		_, view, err := s.authorize(peer, req, func() *cib.Element { return root })
		if err != nil {
			return reply(Refusal(err))
		}
		for polled := true; polled; {
			var peers []client.Peer
			if poll != nil && view.Nodes {
				peers = s.node.Peers()
			}
			var r *client.Response
			cost := cputime.Of(func() { r = sent.update(cmp.Or(view.Root, root), peers, poll != nil) })
			earliest := time.Now().Add(followShare * cost)
			if r != nil {
				if err := reply(r); err != nil {
					return err
				}
			}
			select {
			case <-news:
				time.Sleep(time.Until(earliest))
				root, news = s.node.Document()
				polled = false
			case <-reauthorize:
				polled = false
			case <-poll:
			case <-ctx.Done():
				return ctx.Err()
			case <-s.node.Done():
				return nil
			}
		}
	}
	return reply(ShuttingDown())
}

// subscriber is what a client has been sent.
type subscriber struct {
	root  *cib.Element
	peers []client.Peer
}

// update returns what brings the client up to date, or nil. A document that no patch leads
// to is sent whole.
func (s *subscriber) update(root *cib.Element, peers []client.Peer, patches bool) *client.Response {
	r := &client.Response{}
	switch {
	case s.root == nil:
		r = Printed(root)
	case s.root == root:
	case patches:
		if patch, err := cib.MakePatch(s.root, root, true); err != nil {
			r = Printed(root)
		} else if patch != nil {
			r.Patch = string(cib.PrintCompact(patch))
		}
	case !cib.Equal(s.root, root):
		r = Printed(root)
	}
	if !slices.Equal(peers, s.peers) {
		r.Peers = peers
	}
	if s.root, s.peers = root, peers; r.XML == "" && r.Patch == "" && r.Peers == nil {
		return nil
	}
	return r
}
