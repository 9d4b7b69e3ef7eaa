package rack

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"
)

const (
	// WatchdogPath is the device for the line "watchdog" of ha.cf.
	WatchdogPath = dir + "/watchdog"
	// FenceAgent is the agent of the rack's fence device.
	FenceAgent = "fence_rack"

	fencePath   = dir + "/fence"
	fenceScript = `#!/bin/sh
if [ "$2" = metadata ]; then action=metadata; else
	while IFS== read -r key value; do
		case $key in action) action=$value ;; plug | port | nodename) plug=$value ;; esac
	done
fi
case $action in
metadata)
	echo '<resource-agent name="` + FenceAgent + `"><parameters><parameter name="plug"><content type="string"/></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>' ;;
off | reboot)
	answer=` + dir + `/answer.$$
	rm -f $answer
	echo "$plug $answer" >` + fencePath + `
	until [ -s $answer ]; do sleep 0.05; done
	read -r code <$answer
	exit "$code" ;;
esac
`
)

// DeviceXML returns the resource that fences these nodes.
func DeviceXML(nodes []string) string {
	return `<primitive id="power" class="stonith" type="` + FenceAgent + `"><instance_attributes id="power-params">
<nvpair id="power-hosts" name="pcmk_host_list" value="` + strings.Join(nodes, " ") + `"/></instance_attributes></primitive>`
}

// serveFencing answers this machine's fence agent. The device is reachable even
// when the node's cables are out, like one on a management network.
func (m *Machine) serveFencing(f *os.File) {
	for lines := bufio.NewScanner(f); lines.Scan(); {
		plug, answer, _ := strings.Cut(lines.Text(), " ")
		code := "1\n"
		if target := m.rack.machines[plug]; target != nil && !m.rack.DeviceFails.Load() {
			target.reset(time.Now(), ByDevice, "for "+m.Name())
			code = "0\n"
		}
		m.rack.report(os.WriteFile(m.Disk(answer), []byte(code), 0o600))
	}
}

func (m *Machine) serveResets(f *os.File) {
	for lines := bufio.NewScanner(f); lines.Scan(); {
		written, err := f.Stat()
		if m.rack.report(err); err == nil && m.Up() {
			m.reset(written.ModTime(), BySelf, lines.Text())
		}
	}
}

// serveWatchdog behaves like the device: any byte restarts the timeout, and the
// magic character turns it off.
func (m *Machine) serveWatchdog(f *os.File) {
	buf := make([]byte, 4096)
	for {
		n, err := f.Read(buf)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			// If this process was late, a byte that came in time is waiting.
			_ = f.SetReadDeadline(time.Now().Add(10 * time.Millisecond)) // fails only when closed, as Read does
			n, err = f.Read(buf)
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		m.mu.Lock()
		expired, due, timeout := n == 0 && !m.dogExpires.IsZero(), m.dogExpires, m.dogTimeout
		m.dogExpires = time.Time{}
		if n > 0 && buf[n-1] != 'V' && m.Up() {
			m.dogExpires = time.Now().Add(timeout)
		}
		_ = f.SetReadDeadline(m.dogExpires)
		m.mu.Unlock()
		if expired {
			m.reset(due, ByWatchdog, fmt.Sprintf("no keepalive for %v", timeout))
		}
	}
}

// readWatchdogTimeout asks which timeout the daemon would set on a real device;
// a FIFO does not get the ioctl. The caller holds m.mu.
func (m *Machine) readWatchdogTimeout() error {
	conf, err := os.ReadFile(m.Disk("etc/ha.d/ha.cf"))
	if err != nil || m.dogTimeout != 0 || !strings.Contains(string(conf), WatchdogPath) {
		return err
	}
	res, err := m.Exec(m.rack.ctx, "quorate", "timing")
	if err != nil {
		return err
	}
	match := regexp.MustCompile(`(?m)^watchdog +W +(\S+)`).FindSubmatch(res.Stdout)
	if match == nil {
		return fmt.Errorf("quorate timing names no watchdog timeout:\n%s%s", res.Stdout, res.Stderr)
	}
	m.dogTimeout, err = time.ParseDuration(string(match[1]))
	return err
}
