package finding

const balancing section = "Load balancing"

// What the directors report.
var (
	balancingFault = balancing.declare(Kind{code: "load-balancing", subject: "service", remedy: "quorate lvs status shows each real server"})

	NoRealServer = balancingFault.variant(Kind{cause: "no-real-server", level: Down, meaning: "clients of a virtual service reach no real server",
		args: "service", text: "$service: NO REAL SERVER is in service"})
	OnlyFallback   = NoRealServer.variant(Kind{args: "service fallback", text: NoRealServer.text + "; clients get the fallback $fallback"})
	RealServerDown = balancingFault.variant(Kind{cause: "real-server-down", level: Degraded, meaning: "a real server fails its check",
		args: "service server nodes why", object: "server", text: "$service: real server $server is down as seen from $nodes: $why"})
	RealServerStalls = balancingFault.variant(Kind{cause: "real-server-stalls", level: Down, meaning: "a real server passes its check, but the connections that it is given hang",
		args: "service server", object: "server", text: "$service: real server $server passes its check, but completes no connection of a client",
		remedy: "check its route to the clients (with NAT, through the director), its firewall and the director's and, with direct routing, its virtual address; until then: quorate lvs drain $service $server"})
	AllServersStall = RealServerStalls.variant(Kind{args: "service server node",
		remedy: "no server of $service does, so first check the firewall of the director $node, also for forwarded packets; then the servers' route to the clients (with NAT, through the director) and, with direct routing, their virtual address"})
	DirectorFault = balancingFault.variant(Kind{cause: "director", level: Degraded, meaning: "a director has a fault, cannot forward, or is unfit for an address",
		args: "node fault", text: "director $node: $fault"})
	DirectorUnfit = DirectorFault.variant(Kind{args: "service node why", text: "$service: $node is unfit for the address: $why"})
	CannotForward = DirectorFault.variant(Kind{args: "service node why", text: "$service: $node cannot forward: $why"})
)
