// Package workload has a service that holds data, for clusters in a lab, and the
// means to tell from that data whether it ever ran on two nodes at once.
package workload

import (
	"bytes"
	_ "embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

const (
	// Agent is where Install puts the writer's agent in a node.
	Agent = "/etc/ha.d/resource.d/writer"
	// DiskPath is where every node must have the file of a [Disk]: see [lab.Options].
	DiskPath = "/lab/shared.data"
)

//go:embed writer.sh
var script []byte

// Install puts the writer's agent on the node's disk.
func Install(n *lab.Node) error {
	if err := os.MkdirAll(filepath.Dir(n.Disk(Agent)), 0o755); err != nil {
		return err
	}
	return os.WriteFile(n.Disk(Agent), script, 0o755)
}

// Writer is a service that writes to the shared disk until its stop is complete.
type Writer struct {
	ID string
	// StopSeconds is how long a stop takes.
	StopSeconds int
	// ReleaseTimeout is the meta attribute release-timeout; 0 leaves it out.
	ReleaseTimeout time.Duration
}

// XML returns the writer as a resource.
func (w Writer) XML() string {
	meta := ""
	if w.ReleaseTimeout > 0 {
		meta = fmt.Sprintf(`<meta_attributes id="%[1]s-meta"><nvpair id="%[1]s-release" name="release-timeout" value="%[2]dms"/></meta_attributes>`,
			w.ID, w.ReleaseTimeout.Milliseconds())
	}
	return fmt.Sprintf(`<primitive id="%[1]s" class="heartbeat" type="writer">%[3]s
<instance_attributes id="%[1]s-params"><nvpair id="%[1]s-1" name="1" value="%[1]s"/><nvpair id="%[1]s-2" name="2" value="%[2]d"/></instance_attributes>
<operations><op id="%[1]s-monitor" name="monitor" interval="2s" timeout="30s"/><op id="%[1]s-stop" name="stop" interval="0" timeout="120s"/></operations>
</primitive>`, w.ID, w.StopSeconds, meta)
}

// Phase is how far a run had come at its last write. A run that has ended in
// another phase than Stopped was killed.
type Phase string

// The phases of a run.
const (
	Running  Phase = "running"
	Stopping Phase = "stopping"
	Stopped  Phase = "stopped"
)

// Run is a time for which a service is known to have been writing on a node.
type Run struct {
	Node        string
	First, Last time.Time
	Phase       Phase
}

func (r Run) String() string {
	const clock = "15:04:05.000"
	return fmt.Sprintf("%s %s-%s (%s)", r.Node, r.First.Format(clock), r.Last.Format(clock), r.Phase)
}

// Overlap adds up, for each pair of runs on different nodes, the time they share.
func Overlap(runs []Run) (sum time.Duration) {
	for i, a := range runs {
		for _, b := range runs[:i] {
			shared := min(a.Last.Sub(a.First), a.Last.Sub(b.First), b.Last.Sub(a.First), b.Last.Sub(b.First))
			if a.Node != b.Node && shared >= 0 {
				sum += max(shared, time.Millisecond) // a single write counts too
			}
		}
	}
	return sum
}

// Disk is the file that the writers of all nodes share.
type Disk struct {
	mu      sync.Mutex
	file    *os.File
	partial []byte
	runs    map[string][]Run
}

// NewDisk makes an empty disk in dir, or in the temporary directory if dir is empty.
func NewDisk(dir string) (*Disk, error) {
	f, err := os.CreateTemp(dir, "quorate-disk-")
	if err != nil {
		return nil, err
	}
	return &Disk{file: f, runs: map[string][]Run{}}, nil
}

// Path is the file outside the nodes.
func (d *Disk) Path() string { return d.file.Name() }

// Close removes the disk.
func (d *Disk) Close() {
	d.file.Close()
	os.Remove(d.Path())
}

// Runs returns the runs of a writer in the order in which they began.
func (d *Disk) Runs(id string) ([]Run, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	fresh, err := io.ReadAll(d.file)
	if err != nil {
		return nil, err
	}
	d.partial = append(d.partial, fresh...)
	for {
		line, rest, whole := bytes.Cut(d.partial, []byte("\n"))
		if !whole {
			return slices.Clone(d.runs[id]), nil
		}
		if err := d.add(string(line)); err != nil {
			return nil, fmt.Errorf("%s: record %q: %w", d.Path(), line, err)
		}
		d.partial = rest
	}
}

func (d *Disk) add(record string) error {
	var (
		id          string
		r           Run
		first, last int64
	)
	if _, err := fmt.Sscan(record, &id, &r.Node, &first, &last, &r.Phase); err != nil {
		return err
	}
	r.First, r.Last = time.UnixMicro(first), time.UnixMicro(last)
	if i := slices.IndexFunc(d.runs[id], func(o Run) bool { return o.Node == r.Node && o.First.Equal(r.First) }); i >= 0 {
		d.runs[id][i] = r
	} else {
		d.runs[id] = append(d.runs[id], r)
	}
	return nil
}

// Current returns the newest run if it has been running after a moment.
func Current(runs []Run, after time.Time) (Run, bool) {
	if len(runs) == 0 {
		return Run{}, false
	}
	r := runs[len(runs)-1]
	return r, r.Phase == Running && r.Last.After(after)
}
