package console

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// visitor is who looks at the console.
type visitor struct {
	accounts.Visit
	// ticket is what the daemon knows the visitor by.
	ticket string
	// key is the second secret of a session, see keyHeader.
	key string
}

// errLink is all that is said of a link that does not hold.
var errLink = errors.New("this link has ended")

// verifyTime is how long the daemon may take to tell whether a ticket holds.
const verifyTime = 2 * time.Second

// verify asks the daemon whose ticket it is.
func (s *server) verify(ctx context.Context, ticket string) (v visitor, err error) {
	ctx, cancel := context.WithTimeout(ctx, verifyTime)
	defer cancel()
	c, err := s.dial(ticket)
	if err != nil {
		return v, err
	}
	defer c.Close()
	v.ticket = ticket
	v.Visit, err = client.Query[accounts.Visit](ctx, c, &client.Request{Verb: access.VerbVisit})
	return v, err
}

// renew returns a visit that goes on, with its present rights. It goes on while the daemon does not
// answer, so that the page can say so: nothing new is learnt or changed without the daemon.
func (s *server) renew(ctx context.Context, v visitor) (visitor, error) {
	now, err := s.verify(ctx, v.ticket)
	if denied(err) || exitcode.Of(err) == exitcode.TempFail || !time.Now().Before(v.Until) {
		return v, errUnknownVisitor
	}
	if err == nil {
		v.Rights = now.Rights
	}
	return v, nil
}

// sessions are visits by a secret: that in the browser's cookie, or a link.
type sessions struct {
	mu   sync.Mutex
	open map[string]visitor
}

// visitsPerAccount bounds the sessions of one account; the one that would end first gives way.
const visitsPerAccount = 100

func (s *sessions) begin(secret string, v visitor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	count, first := 0, ""
	for k, old := range s.open {
		switch {
		case time.Now().After(old.Until):
			delete(s.open, k)
		case old.User == v.User:
			if count++; first == "" || old.Until.Before(s.open[first].Until) {
				first = k
			}
		}
	}
	if count >= visitsPerAccount {
		delete(s.open, first)
	}
	s.open[secret] = v
}

func (s *sessions) find(secret string) (visitor, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.open[secret]
	return v, ok
}

func (s *sessions) end(secret string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, secret)
}
