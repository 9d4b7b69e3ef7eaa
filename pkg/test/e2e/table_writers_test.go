package e2e

import (
	"fmt"

	"github.com/quorate/quorate/pkg/test/workload"
)

// The rows whose service is the workload writer, which records its own writes.

// writerCommand runs a writer that goes on writing for a while after SIGTERM.
func (c *tableCluster) writerCommand(id string) string {
	seconds := 1
	if c.stop == slowStop {
		seconds = 100
	}
	return fmt.Sprintf("%s %s %d", workload.Agent, id, seconds)
}

func (c *tableCluster) writerService(id, agent string, params ...string) tableService {
	return tableService{
		xml:     tablePrimitive{id: id, agent: agent, params: params, meta: []string{c.releaseTimeout()}}.xml(),
		writers: []writerHistory{c.records(id)},
	}
}

func installUnit(c *tableCluster, id string) tableService {
	c.writeEverywhere(nodeUnits+id+".service", "[Service]\nExecStart="+c.writerCommand(id)+" serve\n")
	return c.writerService(id, "systemd:"+id)
}

// PAMName= would take the main process and both workers into login sessions.
func installSessionUnit(c *tableCluster, id string) tableService {
	c.writeEverywhere(nodeUnits+id+".service", "[Service]\nUser=root\nPAMName=su\nExecStart=/bin/sh -c '"+c.writerCommand(id)+" serve & wait'\n"+
		"ExecStartPost="+c.writerCommand(id+"-side")+" start\n")
	service := c.writerService(id, "systemd:"+id)
	service.writers = append(service.writers, c.records(id+"-side"))
	return service
}

// Debian's init-functions hand each action to the unit that systemd generates for the
// script. Its status is "not running" as soon as the stop has begun.
func installInitScript(c *tableCluster, id string) tableService {
	c.writeEverywhere(nodeInitScripts+id, `#!/bin/sh
### BEGIN INIT INFO
# Provides: `+id+`
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
. /lib/lsb/init-functions
exec `+c.writerCommand(id)+` "$1"
`)
	return c.writerService(id, "lsb:"+id)
}

// podmanNode makes an image that borrows the node's programs. podman's own cgroups need a
// device filter, which not every test machine may load. They are off, and a wrapper gives
// the container what it has by default: a scope outside the cgroup of its agent.
const podmanNode = `rm /etc/containers; mkdir /etc/containers; cd /etc/containers
cp /lab/etc/containers/policy.json .
printf '#!/bin/sh\nexec systemd-run --quiet --scope --slice=machine /usr/bin/conmon "$@"\n' >conmon; chmod +x conmon
cat >storage.conf <<END
[storage]
driver = "vfs"
graphroot = "/tmp/containers"
runroot = "/run/containers/storage"
END
cat >containers.conf <<END
[containers]
default_ulimits = []
log_driver = "none"
[engine]
conmon_path = ["/etc/containers/conmon"]
events_logger = "file"
runtime = "crun"
END
mkdir /tmp/image; cd /tmp/image
ln -s usr/bin usr/lib usr/lib64 .
tar -cf /tmp/image.tar .
`

const podmanOptions = "--cgroups=disabled --network=host --uts=host --tmpfs /run -v /usr:/usr:ro -v " +
	workload.Agent + ":" + workload.Agent + " -v " + workload.DiskPath + ":" + workload.DiskPath

func preparePodman(c *tableCluster) {
	c.everywhere(podmanNode)
	// podman can be used only once systemd runs.
	c.writeEverywhere(nodeUnits+"quorate.service.d/image.conf", "[Service]\nExecStartPre=podman import /tmp/image.tar localhost/writer\n")
}

func installPodman(c *tableCluster, id string) tableService {
	preparePodman(c)
	return c.writerService(id, "ocf:heartbeat:podman", "image=localhost/writer", "run_cmd="+c.writerCommand(id)+" serve", "run_opts="+podmanOptions)
}
