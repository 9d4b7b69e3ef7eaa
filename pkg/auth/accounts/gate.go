package accounts

import (
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// refusal is the pause before a wrong password is refused.
const refusal = time.Second

// queue is how many logins may wait for their turn.
const queue = 32

// ErrBusy: too many log in at once.
var ErrBusy = errors.New("too many log in at once; try again in a minute")

// Gate lets one password be checked at a time; a wrong one keeps it for a second, so
// that guessing costs little.
type Gate struct {
	// Dir is the configuration directory, where [File] is.
	Dir     string
	one     sync.Mutex
	waiting atomic.Int32
}

// Check returns nil if a password is that of a user, [ErrWrong] if not, [ErrBusy] if that
// was not looked at, and another error for a file that cannot be used. It may be called
// from any goroutine.
func (g *Gate) Check(user, password string) error {
	defer g.waiting.Add(-1)
	if g.waiting.Add(1) > queue {
		return ErrBusy
	}
	g.one.Lock()
	defer g.one.Unlock()
	err := check(filepath.Join(g.Dir, File), user, password)
	if err != nil {
		time.Sleep(refusal) // however long the guesser listens
	}
	return err
}
