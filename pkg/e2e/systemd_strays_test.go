package e2e

import (
	"fmt"
	"testing"
)

// At boot, the start of an enabled unit can still be waiting for another unit when the node is probed.
func TestProbeSeesWhatSystemdStarts(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	const strays = "late.service script.service queued.service running.service run-late.mount"
	in(`cd /etc/systemd/system
printf '[Service]\nType=oneshot\nExecStart=sleep 1000\n' >slow.service
unit() { printf "[Unit]\n$2\n[Service]\nExecStart=sleep 1000\n" >$1.service; }
wait='Wants=slow.service\nAfter=slow.service'
unit late "$wait"; unit script "$wait"; unit other; unit plain
printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n' | tee whole.service >idle.service
mkdir plain.service.wants; ln -s ../helper.service plain.service.wants; unit helper PartOf=plain.service; mkdir whole.service.wants idle.service.wants; ln -s ../queued.service ../running.service whole.service.wants; ln -s ../shared.service idle.service.wants
unit exporter PartOf=idle.service; unit queued "PartOf=whole.service\n$wait"; unit running PartOf=whole.service; unit shared 'PartOf=idle.service other.service'
printf "[Unit]\nDefaultDependencies=no\n$wait\n[Mount]\nWhat=none\nWhere=/run/late\nType=tmpfs\n" >run-late.mount
printf '#!/bin/sh\nexit 3\n' >/etc/init.d/script; chmod +x /etc/init.d/script
systemctl start other shared helper exporter running; systemctl start --no-block ` + strays)
	idle := func() string {
		return in(`for u in ` + strays + `; do [ "$(systemctl show --value -p Job -p ActiveState $u | xargs)" != inactive ] || echo $u; done | xargs`)
	}
	if got := idle(); got != "" {
		t.Fatalf("neither queued nor running: %s", got)
	}
	primitive := func(id, agent, params string) string {
		return fmt.Sprintf(`<primitive id="%s" %s>%s<meta_attributes id="%[1]s-m"><nvpair id="%[1]s-r" name="target-role" value="Stopped"/></meta_attributes></primitive>`, id, agent, params)
	}
	for _, xml := range []string{
		primitive("late", `class="systemd" type="late"`, ""),
		primitive("plain", `class="systemd" type="plain"`, ""),
		primitive("idle", `class="systemd" type="idle"`, ""),
		primitive("whole", `class="systemd" type="whole"`, ""),
		primitive("script", `class="lsb" type="script"`, ""),
		primitive("mount", `class="ocf" provider="heartbeat" type="Filesystem"`, `<instance_attributes id="p"><nvpair id="p-1" name="device" value="none"/>
<nvpair id="p-2" name="directory" value="/run/late/"/><nvpair id="p-3" name="fstype" value="tmpfs"/></instance_attributes>`),
	} {
		c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", xml)
	}
	c.until("nothing is queued or running", func() (bool, string) { got := idle(); return got == strays, got })
	c.says(bystander, []string{"crmadmin", "-S", c.dc(directors...)}, "S_IDLE")
	if got := in("systemctl is-active shared helper exporter | xargs"); got != "active active active" {
		t.Errorf("the parts that are shared, of a plain service, and not started by their umbrella: %s", got)
	}
}

func TestUmbrellaFailsWithItsLastPart(t *testing.T) {
	c := shutdownCluster(t)
	in := c.besideSystemd
	in(`cd /etc/systemd/system; printf '[Unit]\nWants=part.service\n' >whole.target
printf '[Unit]\nPartOf=whole.target\n[Service]\nExecStart=sleep 1000\n' >part.service`)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X",
		`<primitive id="whole" class="systemd" type="whole.target"><operations><op id="whole-m" name="monitor" interval="1h" timeout="60s"/></operations></primitive>`)
	c.says(bystander, []string{"crm_resource", "-W", "-r", "whole"}, "running on: "+holder)
	first := in("systemctl show --value -p MainPID part; systemctl kill -s KILL part")
	c.until("the part is restarted", func() (bool, string) {
		pid := in("systemctl show --value -p MainPID part")
		return pid != "0" && pid != first, pid
	})
}
