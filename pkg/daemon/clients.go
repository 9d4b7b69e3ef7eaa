package daemon

import (
	"fmt"
	"sync"

	limit "github.com/quorate/quorate/pkg/internal/limits"
)

// clientCount counts the open connections. One process that leaks them leaves room for
// agents and administrators; all remote clients count as the process 0.
type clientCount struct {
	mu    sync.Mutex
	all   int
	byPID map[int]int
}

func (c *clientCount) enter(pid int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all >= limit.Clients || c.byPID[pid] >= limit.ClientsPerProcess {
		return fmt.Errorf("too many connections to the cluster daemon: the limit is %d, and %d for one process; close some and try again", limit.Clients, limit.ClientsPerProcess)
	}
	if c.byPID == nil {
		c.byPID = map[int]int{}
	}
	c.all++
	c.byPID[pid]++
	return nil
}

func (c *clientCount) leave(pid int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all--
	if c.byPID[pid]--; c.byPID[pid] == 0 {
		delete(c.byPID, pid)
	}
}
