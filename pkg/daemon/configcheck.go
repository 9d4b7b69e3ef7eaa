package daemon

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/internal/agentmeta"
	"github.com/quorate/quorate/pkg/internal/configcheck"
)

const (
	// How long an edit and a status query wait for the metadata of agents.
	editCheckWait   = 3 * time.Second
	statusCheckWait = 500 * time.Millisecond
	// checkMaxAge is when findings are renewed without a change: agents come and go.
	checkMaxAge = 5 * time.Second
	// maxFindings is how many findings an answer lists.
	maxFindings = 20
)

// configChecks checks the configuration when a client asks, away from the owner
// goroutine and one run at a time. The zero value is ready.
type configChecks struct {
	mu      sync.Mutex
	catalog *agentmeta.Catalog
	running chan struct{} // closed at the end of the run under way; nil if none
	config  *cib.Element  // what the last run checked, when it ended, and what it found
	at      time.Time
	found   []configcheck.Finding
}

func newCatalog(o *Options) *agentmeta.Catalog {
	return &agentmeta.Catalog{OCFRoot: o.OCFRoot, HeartbeatDir: filepath.Join(o.ConfigDir, "resource.d")}
}

// findings returns the mistakes in a document, or the last known ones if ctx ends first.
func (c *configChecks) findings(ctx context.Context, o *Options, root *cib.Element) []configcheck.Finding {
	config := root.First("configuration")
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.catalog == nil {
		c.catalog = newCatalog(o)
	}
	for ctx.Err() == nil && (c.config != config || time.Since(c.at) > checkMaxAge) {
		if c.running == nil {
			c.running = make(chan struct{})
			go c.run(root)
		}
		ended := c.running
		c.mu.Unlock()
		select {
		case <-ended:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
	return c.found
}

func (c *configChecks) run(root *cib.Element) {
	found := configcheck.Check(context.Background(), root, c.catalog)
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.running)
	c.config, c.at, c.found, c.running = root.First("configuration"), time.Now(), found, nil
}
