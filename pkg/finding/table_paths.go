package finding

const paths section = "The clients' path"

const forget = "quorate resource retry $resource"

// What other nodes find when they ask a floating address.
var (
	noPath = paths.declare(Kind{code: "no-path", subject: "resource"})

	PathSilent = noPath.variant(Kind{cause: "no-answer", level: Down, meaning: "a TCP port of a floating address has answered other nodes, and no longer does",
		args: "resource node address ports", text: "$resource on $node gives no answer at $address port $ports",
		remedy: "check the firewall and routes on $node; if the port was closed on purpose: " + forget})
	PathRefused = noPath.variant(Kind{cause: "refused", level: Down, meaning: "it refuses their connections",
		args: "resource node address ports", text: "$resource on $node refuses connections at $address port $ports",
		remedy: "check where the service listens, and the firewall on $node; if the port was closed on purpose: " + forget})
	PathAbsent = noPath.variant(Kind{cause: "address-unheard", level: Down, meaning: "the address no longer answers ARP or neighbor discovery",
		args: "resource node address", text: "$resource on $node is cut off: other nodes get no answer when they ask who has $address", remedy: "check the switch port, the VLAN and the interface of $node"})
	PathHangs = noPath.variant(Kind{cause: "server-stopped", level: Down, meaning: "the process that listens there is stopped by a signal, or frozen",
		args: "resource node address ports why fix", text: "$resource on $node gives no answer at $address port $ports: $why", remedy: "$fix"})
	PathLeft = noPath.variant(Kind{cause: "moved-away", level: Warning, meaning: "an address has left a node for that reason, and no probe can show a repair",
		args: "resource node fault", object: "node", text: "$resource avoids $node, because $fault there", remedy: "remove the cause, then run: " + forget, does: retries})
)
