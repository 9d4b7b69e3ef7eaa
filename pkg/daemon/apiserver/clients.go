package apiserver

import (
	"fmt"
	"sync"

	limit "github.com/quorate/quorate/pkg/config/limits"
)

// clientCount counts the open connections. Whatever other accounts and the network do, and one
// process that leaks connections too, there is room for agents and administrators.
type clientCount struct {
	mu   sync.Mutex
	open map[share]int
}

// share is a part of the connections that has a limit.
type share struct {
	limit int
	who   string
}

func sharesOf(who Caller) []share {
	shares := []share{{limit.Clients, "all clients"}}
	switch {
	case who.console:
		return append(shares, share{limit.ConsoleClients, "the console"})
	case who.privileged():
		return append(shares, share{limit.ClientsPerProcess, fmt.Sprintf("process %d", who.PID)})
	}
	return append(shares, share{limit.UnprivilegedClients, "all accounts but root"}, share{limit.ClientsPerAccount, "the account " + who.User})
}

// enter counts a connection until leave is called.
func (c *clientCount) enter(who Caller) (leave func(), err error) {
	shares := sharesOf(who)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range shares {
		if c.open[s] >= s.limit {
			return nil, fmt.Errorf("too many connections to the cluster daemon: the limit is %d for %s; close some and try again", s.limit, s.who)
		}
	}
	if c.open == nil {
		c.open = map[share]int{}
	}
	for _, s := range shares {
		c.open[s]++
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, s := range shares {
			if c.open[s]--; c.open[s] == 0 {
				delete(c.open, s)
			}
		}
	}, nil
}
