package ipvs

import (
	"os"
	"os/exec"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// modprobe loads a kernel module and reports whether that succeeded.
func modprobe(module string) bool {
	c := exec.Command("modprobe", module)
	return realtime.Start(c) == nil && c.Wait() == nil
}

// loadModules loads the modules that the kernel cannot safely load by itself for a change.
// It would do so while it holds the lock of IPVS, and these modules register with every network
// namespace. If a namespace is being deleted then, IPVS deadlocks until the next boot.
func loadModules(c Change) {
	if c.Do != AddService && c.Do != EditService {
		return
	}
	for _, name := range []string{c.Service.Scheduler, "pe_" + c.Service.Engine} {
		if name != "lblc" && name != "lblcr" && name != "pe_sip" {
			continue
		}
		if _, err := os.Stat("/sys/module/ip_vs_" + name); err != nil {
			modprobe("ip_vs_" + name) // if that fails, the kernel's answer to the change names the cause
		}
	}
}
