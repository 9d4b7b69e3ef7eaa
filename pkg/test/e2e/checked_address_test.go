package e2e

import (
	"net/netip"
	"testing"
)

// TestCheckedAddress adds a check to a running address, lets it fail and recover, and stops the owner.
func TestCheckedAddress(t *testing.T) {
	address := netip.MustParseAddr("192.0.2.10")
	m := newManualLab(t, "n1", "n2", "n3")
	m.follow(gettingStarted, "Form the cluster")
	for _, name := range m.names {
		m.write(name, "/var/lib/notify", "#!/bin/sh\necho $2 >>/var/lib/notified\n", 0o755)
	}
	const events = "echo '[' $(cat /var/lib/notified) ']'"
	m.script("every node", "touch /var/lib/well")
	m.script("n1", "quorate fence disable; quorate resource add vip IPaddr ip=192.0.2.10 --prefer n1 --notify /var/lib/notify")
	m.script("n1", `quorate resource set vip --check 'shell:"test -e /var/lib/well" interval=500ms timeout=1m' --failback 2s`)
	m.expectExit("n1", 78, "quorate resource set vip --check process:absent", "not started anywhere")
	m.eventuallyPrints("n1", events, "[ gain ]")

	m.script("n1", "rm /var/lib/well")
	m.eventuallyPrints(m.ownedByOther(address, "n1"), events, "[ gain ]")
	m.eventuallyPrints("n2", "quorate status", "n1 could not take over vip: the check shell fails: ", "check shell (fails on n1)")
	m.script("n1", "touch /var/lib/well")
	m.owned(address, "n1")
	m.stop("n1")
	m.eventuallyPrints("n1", events, "[ gain fault gain stop ]")

	m.script("n2", "quorate resource remove vip")
	m.eventuallyPrints("n2", "cibadmin -Q -o configuration", "<resources/>", "<constraints/>")
}
