// Package labcluster runs daemons on the machines of a [lab.Lab]. A [Cluster] builds the machines,
// writes their configuration, and starts, stops and queries the daemons; [Wait] polls for a state.
// The demo, the campaign, "quorate lab" and the end-to-end tests are built on it.
package labcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// Program is where the program under test lies in every machine.
const Program = "/lab/bin/quorate"

// Cluster is a lab and its daemons. Its maps have no lock, so only methods that leave them
// unchanged may run concurrently.
type Cluster struct {
	Lab   *lab.Lab
	Nodes map[string]*lab.Node
	// Daemons are those that should run. A caller that makes one end in its own way deletes it.
	Daemons map[string]*lab.Process
	// Argv, if set, gives the command line of a machine's daemon in place of "quorate run".
	Argv func(name string) []string
}

// New makes a lab without machines in which binary is [Program]; empty means the running program.
func New(binary string, o lab.Options) (*Cluster, error) {
	if binary == "" {
		var err error
		if binary, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	files := map[string]string{Program: binary}
	maps.Copy(files, o.Files)
	o.Files = files
	l, err := lab.New(o)
	if err != nil {
		return nil, err
	}
	return &Cluster{Lab: l, Nodes: map[string]*lab.Node{}, Daemons: map[string]*lab.Process{}}, nil
}

// Add boots a new machine with an empty disk.
func (c *Cluster) Add(name string, links ...lab.Link) error {
	n, err := c.Lab.AddNode(lab.Spec{Name: name, Links: links})
	if err == nil {
		c.Nodes[name] = n
	}
	return err
}

// Write puts a file on the disk of a machine.
func (c *Cluster) Write(name, path, text string, mode os.FileMode) error {
	file := c.Nodes[name].Disk(path)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(file, []byte(text), mode); err != nil {
		return err
	}
	// WriteFile obeys the umask, and keeps the mode of a file that exists.
	return os.Chmod(file, mode)
}

// Config holds the texts of a daemon's files.
type Config struct{ HaCF, Authkeys, CIB string }

// Configure writes the files whose text is not empty.
func (c *Cluster) Configure(name string, conf Config) error {
	for path, text := range map[string]string{"/etc/ha.d/ha.cf": conf.HaCF, "/etc/ha.d/authkeys": conf.Authkeys, "/var/lib/heartbeat/crm/cib.xml": conf.CIB} {
		if text == "" {
			continue
		}
		if err := c.Write(name, path, text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Start starts the daemons of these machines.
func (c *Cluster) Start(names ...string) error {
	for _, name := range names {
		argv := []string{Program, "run"}
		if c.Argv != nil {
			argv = c.Argv(name)
		}
		p, err := c.Nodes[name].Start(argv...)
		if err != nil {
			return err
		}
		c.Daemons[name] = p
	}
	return nil
}

// Crash cuts the power of a machine.
func (c *Cluster) Crash(name string) error {
	delete(c.Daemons, name)
	return c.Nodes[name].Crash()
}

// Boot powers a machine on and starts its daemon.
func (c *Cluster) Boot(name string) error {
	if err := c.Nodes[name].Boot(); err != nil {
		return err
	}
	return c.Start(name)
}

// Ended waits for the end of a daemon and returns its exit code.
func (c *Cluster) Ended(ctx context.Context, name string) (int, error) {
	code, err := c.Daemons[name].Wait(ctx)
	if err != nil {
		return code, fmt.Errorf("end of the daemon on %s: %w", name, err)
	}
	delete(c.Daemons, name)
	return code, nil
}

// Stop sends SIGTERM to these daemons at once, and waits until each has ended cleanly.
func (c *Cluster) Stop(ctx context.Context, patience time.Duration, names ...string) error {
	for _, name := range names {
		if err := c.Daemons[name].Signal(syscall.SIGTERM); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, name := range names {
		switch code, err := c.Ended(ctx, name); {
		case errors.Is(err, context.DeadlineExceeded):
			return fmt.Errorf("the daemon on %s did not end within %v of SIGTERM", name, patience)
		case err != nil:
			return err
		case code != 0:
			return fmt.Errorf("the daemon on %s ended with code %d after SIGTERM; 0 is a clean stop", name, code)
		}
	}
	return nil
}

// Runs reports whether the daemon of a machine is alive.
func (c *Cluster) Runs(name string) bool {
	p := c.Daemons[name]
	if p == nil {
		return false
	}
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// Fallen returns an error if a daemon has ended that should run.
func (c *Cluster) Fallen() error {
	for _, n := range c.Lab.Nodes() {
		p := c.Daemons[n.Name()]
		if p == nil || c.Runs(n.Name()) {
			continue
		}
		code, err := p.Wait(context.Background())
		if err != nil {
			return fmt.Errorf("the daemon on %s ended by itself: %w", n.Name(), err)
		}
		return fmt.Errorf("the daemon on %s ended by itself with code %d; its last line: %s", n.Name(), code, lastLine(p.Log))
	}
	return nil
}

func lastLine(file string) string {
	b, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	b = bytes.TrimSpace(b)
	return string(b[bytes.LastIndexByte(b, '\n')+1:])
}
