package e2e

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

// plantedMistake is made and undone on litsha23. The doctor on ask (litsha21 by default)
// must name it by a finding with the code, if there is one, and the text.
type plantedMistake struct{ name, plant, undo, ask, code, text string }

func (c *cluster) doctorUntil(node, what string, ok func(code int, list finding.List) bool) {
	c.t.Helper()
	c.until("the doctor on "+node+" finds "+what, func() (bool, string) {
		r := c.run(node, "quorate", "doctor", "--json")
		var d struct{ Findings finding.List }
		return json.Unmarshal([]byte(r.out), &d) == nil && ok(r.code, d.Findings), r.String()
	})
}

func (c *cluster) doctorNames(node, code, text string) {
	c.t.Helper()
	c.doctorUntil(node, text, func(exit int, list finding.List) bool {
		return exit != 0 && slices.ContainsFunc(list, func(f finding.Finding) bool { return (code == "" || f.Code == code) && strings.Contains(f.Text, text) })
	})
}

func (c *cluster) doctorFindsNothing() {
	c.t.Helper()
	c.doctorUntil("litsha21", "nothing", func(exit int, list finding.List) bool { return exit == 0 && len(list) == 0 })
}

const (
	saveHaFiles    = "cp -p /etc/ha.d/ha.cf /etc/ha.d/authkeys /tmp"
	restoreHaFiles = "cp -p /tmp/ha.cf /tmp/authkeys /etc/ha.d"
	changeAuthKey  = "sed -i '/^1 /s/$/x/' /etc/ha.d/authkeys"
	dropOnInput    = "nft add table inet f && nft add chain inet f in '{type filter hook input priority 0;}' && nft add rule inet f in "
	dropNothing    = "nft delete table inet f"
)

// plantEach plants one mistake after the other, with a clean report after each.
func (c *cluster) plantEach(mistakes []plantedMistake, clean func(*cluster)) {
	c.expectExit("litsha23", 0, saveHaFiles)
	clean(c)
	for _, m := range mistakes {
		c.sub(m.name, func(t *testing.T, c *cluster) {
			c.expectExit("litsha23", 0, m.plant)
			c.doctorNames(cmp.Or(m.ask, "litsha21"), m.code, m.text)
			c.expectExit("litsha23", 0, cmp.Or(m.undo, restoreHaFiles))
			clean(c)
		})
	}
}

func TestDoctorConfiguration(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	for _, n := range directors {
		c.write(n, "/etc/ha.d/resource.d/shop", scriptNamed("shop"), 0o755)
	}
	c.expectExit("litsha23", 0, "quorate resource add shop heartbeat:shop --with vip --after vip")
	const addSwitch = "quorate fence add pdu " + switchAgent + " switch=" + switchDir
	const removeSwitch = "quorate fence disable && quorate fence remove pdu"
	c.plantEach([]plantedMistake{
		{name: "misspelt parameter", plant: "quorate resource add d Dummy staet=x --force", undo: "quorate resource remove d", text: `"staet"; did you mean state?`},
		{name: "misspelt option", plant: "crm_attribute -n no-qourum-policy -v stop", undo: "crm_attribute -n no-qourum-policy -D", text: "did you mean no-quorum-policy?"},
		{name: "ordering loop", plant: "quorate resource set vip --after shop --force --no-wait", undo: "quorate constraint remove vip-after-shop", text: "vip-after-shop"},
		{name: "address in no network", plant: "! quorate resource add far IPaddr ip=198.51.100.1", undo: "quorate resource remove far", code: "resource-down", text: "198.51.100.1"},
		{name: "misspelt node", plant: `cibadmin -C -o constraints -X '<rsc_location id="typo" rsc="vip" node="litsah21" score="5"/>'`, undo: "quorate constraint remove typo", code: "config", text: "did you mean litsha21?"},
		{name: "forgotten ban", plant: "crm_resource --ban -r vip -N litsha22", undo: "quorate resource clear vip", code: "forgotten-ban", text: "vip is banned from litsha22"},
		{name: "forgotten standby", plant: "crm_standby -l reboot -v on", undo: "quorate node online", code: "standby", text: "litsha23"},
		{name: "forgotten maintenance", plant: "quorate node maintenance", undo: "quorate node online", code: "maintenance", text: "litsha23"},
		{name: "left unmanaged", plant: "quorate resource set shop --meta is-managed=false", undo: "quorate resource set shop --meta is-managed=", code: "unmanaged", text: "shop"},
		{name: "quorum ignored", plant: "crm_attribute -n no-quorum-policy -v ignore", undo: "crm_attribute -n no-quorum-policy -D", code: "quorum-ignored"},
		{name: "agent missing on one node", plant: "mv /etc/ha.d/resource.d/shop /tmp", undo: "mv /tmp/shop /etc/ha.d/resource.d", code: "agent-missing", text: "litsha23 could not take over shop: the agent heartbeat:shop is not installed"},
		{name: "also enabled in systemd", plant: "rm -f /etc/systemd; d=/etc/systemd/system/multi-user.target.wants; mkdir -p $d && ln -s ../shop.service $d",
			undo: "rm /etc/systemd/system/multi-user.target.wants/shop.service", code: "enabled-at-boot", text: "enabled in systemd on litsha23"},
		{name: "ha.cf edited on one node", plant: "sed -i s/200ms/300ms/ /etc/ha.d/ha.cf", code: "file-differs", text: "ha.cf differs"},
		{name: "typo in ha.cf", plant: "echo deadtmie 5 >>/etc/ha.d/ha.cf", code: "bad-file", text: "ha.cf:10"},
		{name: "readable authkeys", plant: "chmod 644 /etc/ha.d/authkeys", code: "bad-file", text: "authkeys"},
		{name: "changed host name", plant: "hostname other", undo: "hostname litsha23", code: "host-name", text: "litsha23 is now other"},
		{name: "sign-only key", plant: "sed -i s/aes-gcm/sha1/ /etc/ha.d/authkeys", code: "not-encrypted", text: "sha1"},
		{name: "no fence device", plant: "crm_attribute -n stonith-enabled -v true", undo: "quorate fence disable", code: "no-fence-device"},
		{name: "node without a fence device", plant: addSwitch + " --node litsha21 --node litsha22 && quorate fence enable --force", undo: removeSwitch, code: "unfenceable", text: "litsha23"},
		{name: "wrong plug", plant: "! " + addSwitch + " --node litsha21 --node litsha22=7 --node litsha23 && quorate fence enable", undo: removeSwitch, code: "fence-test-failed", text: "for litsha22"},
	}, (*cluster).doctorFindsNothing)
}

func TestDoctorNetwork(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t, "nft", "perl")
	const faulty = "litsha23"
	c.plantEach([]plantedMistake{
		{name: "one-way link", plant: dropOnInput + "udp dport 694 drop", undo: dropNothing, code: "one-way", text: "litsha23 sends heartbeats"},
		{name: "one peer out of reach", plant: dropOnInput + "ip saddr 192.168.68.202 drop", undo: dropNothing, ask: faulty, code: "unreachable", text: "litsha23 cannot hear litsha22, which is alive"},
		{name: "different MTU", plant: "ip link set eth1 mtu 1450", undo: "ip link set eth1 mtu 1500", code: "mtu", text: "1450 on litsha23"},
	}, (*cluster).doctorFindsNothing)

	c.sub("wrong key", func(t *testing.T, c *cluster) {
		c.stop(faulty) // a reload would refuse the key
		c.expectExit(faulty, 0, changeAuthKey)
		c.start(faulty)
		c.doctorNames("litsha21", "wrong-key", "192.168.68.203")
		c.expectExit(faulty, 0, restoreHaFiles+" && quorate reload")
		c.doctorFindsNothing()
	})

	c.stop(faulty)
	c.doctorNames("litsha21", "node-down", "litsha23 is offline: its daemon was shut down")
	c.plantEach([]plantedMistake{
		{name: "daemon down, firewall", plant: dropOnInput + "udp dport 694 drop", undo: dropNothing, ask: faulty, code: "firewall", text: "udp dport 694 drop"},
		{name: "daemon down, wrong key", plant: changeAuthKey, ask: faulty, code: "wrong-key", text: "192.168.68.201"},
		{name: "daemon down, wrong interface", plant: "sed -i s/eth1/eth7/ /etc/ha.d/ha.cf", ask: faulty, text: "eth7"},
		{name: "daemon down, large packets lost", plant: "ip link set eth1 mtu 1000", undo: "ip link set eth1 mtu 1500", ask: faulty, code: "mtu", text: "small packets pass"},
	}, func(c *cluster) {
		c.doctorUntil(faulty, "only that the daemon is down", func(exit int, list finding.List) bool { return exit == 2 && len(list) == 1 })
	})

	c.sub("another udpport", func(t *testing.T, c *cluster) {
		c.expectExit(faulty, 0, "sed -i '/^udpport/d; 1i udpport 695' /etc/ha.d/ha.cf")
		c.doctorNames(faulty, "port-differs", "litsha21 sends its heartbeats to UDP port 694")
		c.expectExit(faulty, 0, restoreHaFiles)
	})

	c.sub("busy port", func(t *testing.T, c *cluster) {
		if _, err := c.nodes[faulty].Start("perl", "-MIO::Socket::INET", "-e", `sleep 1 until $s = IO::Socket::INET->new(LocalPort => 694, Proto => "udp"); sleep`); err != nil {
			t.Fatal(err)
		}
		c.eventuallyPrints(faulty, "cat /proc/net/udp", ":02B6 ")
		c.doctorNames(faulty, "port-in-use", "in use by perl")
		c.start(faulty)
		c.eventuallyPrints(faulty, "crm_mon -1", "cannot open link eth1", "in use")
	})
}

func TestDoctorOnArbiter(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "litsha21")
	c.write("litsha21", "/etc/ha.d/ha.cf", "node litsha22 litsha23\narbiter litsha21\nkeepalive 200ms\nbcast eth1\ncrm yes\n", 0o600)
	c.write("litsha21", "/etc/ha.d/authkeys", strings.Replace(authkeys, "sha1", "aes-gcm", 1), 0o600)
	c.doctorNames("litsha21", "daemon-down", "the arbiter is not running")
	if _, err := c.nodes["litsha21"].Start("/lab/bin/quorate", "arbiter"); err != nil {
		t.Fatal(err)
	}
	c.eventuallyPrints("litsha21", "cat /proc/net/udp", ":02B6 ")
	c.eventuallyPrints("litsha21", "quorate status", "seen from the arbiter litsha21", "does not hear litsha22")
	c.doctorFindsNothing()
}
