package fencing

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func needPrograms(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: fence-agents, ipmitool and openipmi are needed: %v", err)
		}
	}
}

// startBMC runs a simulated BMC on the loopback device. It returns the parameters of
// fence_ipmilan, and a function that reports how the power was switched since its last call.
func startBMC(t *testing.T) (params map[string]string, switched func() string) {
	needPrograms(t, "fence_ipmilan", "ipmitool", "ipmi_sim")
	socket, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(socket.LocalAddr().String())
	socket.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"lan.conf": fmt.Sprintf(`name "bmc"
set_working_mc 0x20
startlan 1
addr 127.0.0.1 %s
priv_limit admin
allowed_auths_admin md5
guid 00112233445566778899aabbccddeeff
endlan
chassis_control "./chassis"
user 2 true "fencer" "lab-only" admin 10 md5
`, port),
		"bmc.emu": "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n",
		"chassis": "#!/bin/sh\ncase $1 in\nget) echo power:$(cat power);;\nset) echo $3 >power; printf $3 >>switched;;\nesac\n",
		"power":   "1\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	sim := exec.CommandContext(t.Context(), "ipmi_sim", "-n", "-c", "lan.conf", "-f", "bmc.emu", "-s", ".")
	sim.Dir, sim.Stderr, sim.SysProcAttr = dir, t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := sim.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sim.Wait() })
	params = map[string]string{"ip": "127.0.0.1", "ipport": port, "username": "fencer", "password": "lab-only", "lanplus": "1", "cipher": "3", "power_wait": "0"}
	for end := time.Now().Add(30 * time.Second); ; {
		if _, err := Ask(t.Context(), "fence_ipmilan", "monitor", params); err == nil {
			break
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
	return params, func() string {
		b, _ := os.ReadFile(filepath.Join(dir, "switched"))
		_ = os.Remove(filepath.Join(dir, "switched"))
		return string(b)
	}
}

func TestIPMI(t *testing.T) {
	params, switched := startBMC(t)
	order := func(action string) error {
		return Perform(t.Context(), &Order{Target: "n1", Port: "n1", Action: action, Agent: "fence_ipmilan", Params: params, Check: "none", Timeout: time.Minute})
	}
	params["pcmk_monitor_action"] = "off"
	for _, c := range []struct{ configured, asked, want string }{
		{"reboot", "monitor", ""}, {"reboot", "reboot", "01"}, {"reboot", "off", "0"}, {"off", "on", "1"}, {"off", "reboot", "0"},
	} {
		params["action"] = c.configured
		if err, got := order(c.asked), switched(); err != nil || got != c.want {
			t.Errorf("%+v: the power went %q, %v", c, got, err)
		}
	}
	params["verbose"], params["password"], params["hexadecimal_kg"] = "1", "mistyped", "0badc0de"
	if err := order("on"); err == nil || strings.Contains(err.Error(), "mistyped") || strings.Contains(err.Error(), "0badc0de") || switched() != "" {
		t.Errorf("with wrong credentials: %v", err)
	}
}

// Agents turn their own timeouts off by this variable (disable_timeout in fence_ipmilan(8)).
func TestTheClusterOwnsTheTimeout(t *testing.T) {
	t.Setenv("PCMK_service", "")
	agentIn(t, "fence_test", "echo $PCMK_service")
	if out, err := Ask(t.Context(), "fence_test", "monitor", nil); err != nil || out != "pacemaker-fenced\n" {
		t.Errorf("%q, %v", out, err)
	}
}

// recorder is an agent with the metadata of a real one, whose device is not here.
func recorder(t *testing.T, agent string) (input func() string) {
	needPrograms(t, agent)
	metadata, err := Ask(t.Context(), agent, "metadata", nil)
	if err != nil {
		t.Fatal(err)
	}
	seen := filepath.Join(t.TempDir(), "seen")
	t.Setenv("METADATA", metadata)
	agentIn(t, "fence_test", `read -r a; if [ $a = action=metadata ]; then printf %s "$METADATA"; else echo $a $(cat) >`+seen+"; fi")
	return func() string {
		b, _ := os.ReadFile(seen)
		return strings.TrimSpace(string(b))
	}
}

func TestWhichPlugIsSwitched(t *testing.T) {
	input := recorder(t, "fence_apc")
	for _, c := range []struct{ parameter, hosts, mapped, want string }{
		{"plug", "n3", "n3", "7"}, {"port", "N3,n3.example.org", "n3", "7"},
		{"port", "n3", "4", "4"},
		{"port", "n2 n3", "n3", "n3"}, {"plug", "n2", "n3", "n3"}, {"plug", "", "n3", "n3"},
	} {
		err := Perform(t.Context(), &Order{Target: "n3", Port: c.mapped, Action: "off", Agent: "fence_test", Check: "none", Timeout: time.Minute,
			Params: map[string]string{c.parameter: "7", "pcmk_host_list": c.hosts}})
		if got := input(); err != nil || got != "action=off nodename=n3 plug="+c.want {
			t.Errorf("%+v: the agent got %q, %v", c, got, err)
		}
	}
}

func TestRebootDoesNotUnfence(t *testing.T) {
	input := recorder(t, "fence_scsi")
	for _, endsReboot := range []bool{true, false} {
		err := Perform(t.Context(), &Order{Target: "n3", Port: "n3", Action: "on", Agent: "fence_test", Check: "none", Timeout: time.Minute, EndsReboot: endsReboot})
		if got := input(); err != nil || (got == "") != endsReboot {
			t.Errorf("at the end of a reboot: %v; the agent got %q, %v", endsReboot, got, err)
		}
	}
}

func TestListFormats(t *testing.T) {
	got := Targets("7,web server\r\nmy vm,\n\nn3    0f3a-77 on\nn4 n5\n")
	if want := []string{"7", "my vm", "n3", "0f3a-77", "n4", "n5"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func FuzzTargets(f *testing.F) {
	f.Add("7,a\nn3 0f3a on\n,\n")
	f.Fuzz(func(t *testing.T, out string) {
		for _, name := range Targets(out) {
			if name == "" || !strings.Contains(out, name) {
				t.Errorf("%q from %q", name, out)
			}
		}
	})
}

func TestConfiguredNodename(t *testing.T) {
	for _, c := range []struct {
		parameter, hosts, want string
	}{{"plug", "n2 n3", "host"}, {"nodename", "n3", "host"}, {"nodename", "n2 n3", "n3"}, {"nodename", "", "n3"}} {
		o := Order{Target: "n3", Port: "n3", Agent: "fence_test", Params: map[string]string{"nodename": "host", "pcmk_host_list": c.hosts}}
		if got := o.parameters(abilities{parameters: map[string]bool{c.parameter: true}})["nodename"]; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
