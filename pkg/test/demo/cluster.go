package demo

import (
	"context"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/labcluster"
	"github.com/quorate/quorate/pkg/test/workload"
)

// pollEvery is the time between two questions to a daemon; a question costs a
// process.
const pollEvery = 100 * time.Millisecond

// cluster is the running lab with its daemons.
type cluster struct {
	*story
	*labcluster.Cluster
	timers  timers
	sampler *lab.Sampler
	probe   *lab.Probe
	disk    *workload.Disk
}

// newCluster builds the network; nothing runs in it yet.
func newCluster(o Options, s *story) (*cluster, error) {
	disk, err := workload.NewDisk(o.TempDir)
	if err != nil {
		return nil, err
	}
	files := map[string]string{workload.DiskPath: disk.Path()}
	maps.Copy(files, o.files)
	l, err := labcluster.New("", lab.Options{Segments: []string{segPub, segBeat}, Files: files, TempDir: o.TempDir})
	if err != nil {
		disk.Close()
		return nil, err
	}
	c := &cluster{story: s, timers: o.timers(), Cluster: l, disk: disk}
	if err := c.addNodes(); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *cluster) addNodes() error {
	for i, name := range directors {
		err := c.Add(name, lab.Link{Name: "eth0", Segment: segPub, Addr: publicIP(i)}, lab.Link{Name: "eth1", Segment: segBeat, Addr: beatIP(i)})
		if err != nil {
			return err
		}
	}
	if err := c.Add(router, lab.Link{Name: "eth0", Segment: segPub, Addr: routerIP, Names: []string{"litrout71_vip"}}); err != nil {
		return err
	}
	return c.Add(client, lab.Link{Name: "eth0", Segment: segPub, Addr: clientIP})
}

// configure writes the configuration files to each director, converts
// haresources on one and puts the edited result where the daemons look for it.
func (c *cluster) configure(ctx context.Context) (rsc string, err error) {
	if err := c.configureAll(labcluster.Config{HaCF: haCF(c.timers), Authkeys: authkeys}); err != nil {
		return "", err
	}
	// The file serves the conversion alone and goes when that is done.
	const old = "/etc/ha.d/haresources"
	if err := c.Write(preferred, old, haresources, 0o600); err != nil {
		return "", err
	}
	defer os.Remove(c.Nodes[preferred].Disk(old))
	converted, err := c.Output(ctx, c.timers.patience, preferred, labcluster.Program, "haresources2cib", old)
	if err != nil {
		return "", err
	}
	root, rsc, err := editCIB([]byte(converted))
	if err != nil {
		return "", err
	}
	return rsc, c.configureAll(labcluster.Config{CIB: string(cib.Print(root))})
}

func (c *cluster) configureAll(conf labcluster.Config) error {
	for _, name := range directors {
		if err := c.Configure(name, conf); err != nil {
			return err
		}
	}
	return nil
}

// close removes the lab.
func (c *cluster) close() error {
	if c.probe != nil {
		c.probe.Stop()
	}
	if c.sampler != nil {
		c.sampler.Stop()
	}
	c.disk.Close()
	return c.Lab.Close()
}

func ownersText(owners []string) string {
	if len(owners) == 0 {
		return "no node"
	}
	return strings.Join(owners, " and ")
}
