package lrm

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/realtime"
)

// isApacheScript tells Debian's init script, which is named apache2-SUFFIX for a further instance.
func isApacheScript(op *Op) bool {
	return slices.Contains([]string{"lsb", "service", "heartbeat"}, op.Class) && (op.Type == "apache2" || strings.HasPrefix(op.Type, "apache2-"))
}

// apachePidFile is Debian's default for the instance of a script.
func apachePidFile(script string) string { return "/var/run/" + script + "/apache2.pid" }

// pidFileOfApache returns the pid file of the OCF agent's server if that is written out or Debian's, or "".
func pidFileOfApache(params map[string]string) string {
	const debianConfig, debianVariables = "/etc/apache2/apache2.conf", "/etc/apache2/envvars"
	config := cmp.Or(params["configfile"], debianConfig)
	file := settingIn(config, `(?mi)^\s*PidFile\s+"?(/[^\s"]+)`)
	if file == "" && config == debianConfig && cmp.Or(params["envfiles"], debianVariables) == debianVariables {
		return apachePidFile("apache2")
	}
	return file
}

// hideOtherApaches returns the environment for a script. That of Apache fails to stop a server which is down
// while pidof(8) finds any other. So if all are known to be others, it gets a pidof that finds none.
func (l *LRM) hideOtherApaches(ctx context.Context, op *Op, env []string) []string {
	if op.Name != "stop" || !isApacheScript(op) || l.unitOf(op) != "" || len(l.processesOf(op.Resource)) > 0 {
		return env
	}
	servers := topmost(family(0, func(p *procStat) bool { return p.name == "apache2" && p.state != "Z" }))
	if len(servers) == 0 || !areOtherApaches(ctx, servers, "/etc/"+op.Type) {
		return env
	}
	dir := filepath.Join(l.cfg.RunDir, ".no-pidof")
	_, _ = os.Mkdir(dir, 0o755), os.Symlink("/bin/false", filepath.Join(dir, "pidof")) // without them the stop fails
	for i, entry := range env {
		if path, ok := strings.CutPrefix(entry, "PATH="); ok {
			env[i] = "PATH=" + dir + ":" + path
		}
	}
	return env
}

// areOtherApaches reports whether each of some processes runs in a container, or has another pid file than a configuration directory's server.
func areOtherApaches(ctx context.Context, servers []procStat, configDir string) bool {
	const variable = "\x00APACHE_PID_FILE="
	ask := exec.CommandContext(ctx, "/bin/sh", "-c", `. "$APACHE_CONFDIR/envvars" >/dev/null && printf %s "$APACHE_PID_FILE"`)
	ask.Env, ask.WaitDelay = []string{"PATH=" + agentPath, "APACHE_CONFDIR=" + configDir}, killWait
	own, _, err := realtime.Output(ask)
	return err == nil && own != "" && !slices.ContainsFunc(servers, func(p procStat) bool {
		if ns := pidNamespace(strconv.Itoa(p.pid)); ns != "" && ns != pidNamespace("self") {
			return p.pid == pidIn(own)
		}
		env := append([]byte{0}, environOf(p.pid)...)
		// The directory identifies a server whose pid file was renamed in the configuration after its start.
		sameDir := bytes.Contains(env, []byte("\x00APACHE_CONFDIR="+configDir+"\x00"))
		return sameDir || p.pid == pidIn(own) || !bytes.Contains(env, []byte(variable)) || bytes.Contains(env, []byte(variable+own+"\x00"))
	})
}
