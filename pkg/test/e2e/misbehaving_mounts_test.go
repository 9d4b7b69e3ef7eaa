package e2e

func init() {
	misbehavingRows = append(misbehavingRows,
		agentRow{"copies-builtin", "a built-in `Filesystem` with copies of its mount", []string{"/sbin/mkfs.ext4"}, installCopiedMount("quorate")},
		agentRow{"copies-debian", "Debian's `Filesystem` with copies of its mount", []string{debianAgents + "Filesystem", "/sbin/mkfs.ext4"}, installCopiedMount("heartbeat")},
	)
}

// installCopiedMount is a file system that gets two foreign units wherever it is mounted, each with a mount
// namespace: an idle one, which must survive, and one that writes.
func installCopiedMount(provider string) func(*tableCluster, string) tableService {
	return func(c *tableCluster, id string) tableService {
		s := installFilesystem(provider)(c, id)
		mounted, visited := s.ready, map[string]bool{}
		s.hinder = nil
		s.ready = func(node string) (bool, string) {
			if ok, why := mounted(node); !ok {
				return false, why
			}
			if !visited[node] {
				visited[node] = true
				c.ok(node, c.systemd[node].entering("sh", "-ec", `mkdir /srv/$0/sub
systemd-run -u $0-idle -p Type=exec -p ReadWritePaths=/srv/$0/sub sleep 1000
systemd-run -u $0-writer -p Type=exec -p BindPaths=/srv/$0/sub:/mnt sh -c 'cd /mnt; while date >>log; do sync log; sleep 0.1; done'`, id)...)
			}
			for earlier := range visited {
				c.ok(earlier, c.systemd[earlier].entering("systemctl", "is-active", id+"-idle")...)
			}
			return true, ""
		}
		return s
	}
}
