package finding

const links section = "Heartbeat links"

const (
	rejects        = "$node rejects heartbeats $whose"
	openPort       = "allow UDP port $port in the firewall of $receiver, and check the link lines in ha.cf; quorate doctor on $receiver tells more"
	restoreAddress = "give $node its former address, or correct the ucast line in ha.cf on every node and restart the daemons"
)

// Why heartbeats do not pass.
var (
	Isolated = links.declare(Kind{code: "isolated", level: Degraded, meaning: "a node hears no other", args: "receiver port", subject: "receiver",
		text: "$receiver does not hear any other node: they are down, or a firewall or the network drops their heartbeats", remedy: openPort})
	Unreachable = links.declare(Kind{code: "unreachable", level: Degraded, meaning: "a node cannot hear a peer that others hear", args: "sender receiver port others", subject: "sender",
		text: "$receiver cannot hear $sender, which is alive: it is heard by $others", remedy: openPort})
	PeersApart = Unreachable.variant(Kind{args: "sender receiver port",
		text: "$receiver cannot hear $sender, which is alive: a firewall or the network drops the heartbeats from $sender to $receiver"})
	OneWay = links.declare(Kind{code: "one-way", level: Degraded, meaning: "heartbeats pass in one direction only", args: "sender receiver port", subject: "receiver",
		text: "one-way link: $receiver sends heartbeats but answers no probe, so it does not hear $sender", remedy: openPort})
	DeafArbiter = OneWay.variant(Kind{args: "sender receiver port", text: "one-way link: the arbiter $receiver does not hear $sender, so it cannot vote for it"})
	OneWayLink  = OneWay.variant(Kind{args: "sender receiver port link", text: "one-way link on $link: $sender hears $receiver, but $receiver does not hear $sender"})

	PortDropped = links.declare(Kind{code: "firewall", level: Degraded, meaning: "a local rule drops heartbeats", args: "node port command rule", subject: "node",
		text: "the firewall on $node appears to block UDP port $port: $rule", remedy: "allow UDP port $port between the nodes; $command shows the rules"})
	PeerDropped = PortDropped.variant(Kind{args: "node port command rule which", text: "the firewall on $node appears to drop the heartbeats $which: $rule"})

	WrongKey = links.declare(Kind{code: "wrong-key", level: Degraded, meaning: "authkeys differs",
		args: "node whose", subject: "node", text: rejects, remedy: "copy authkeys from a working node, then run quorate reload"})
	WrongKeyOffline = WrongKey.variant(Kind{args: "node sender", text: "the key in authkeys on $node does not match the heartbeats from $sender", remedy: "copy authkeys from a working node"})
	WrongCluster    = links.declare(Kind{code: "wrong-cluster", level: Degraded, meaning: "a sender names another cluster",
		args: "node whose", subject: "node", text: rejects, remedy: "if the sender belongs to this cluster, make the cluster line in its ha.cf the same"})
	UnknownNode = links.declare(Kind{code: "unknown-node", level: Degraded, meaning: "a sender is not a voter",
		args: "node whose", subject: "node", text: rejects, remedy: "add it with quorate node add, or stop its daemon"})
	DuplicateName = links.declare(Kind{code: "duplicate-name", level: Degraded, meaning: "two machines share a name",
		args: "node whose", subject: "node", text: rejects, remedy: "give each machine its own host name"})

	LinkClosed = links.declare(Kind{code: "link-closed", level: Degraded, meaning: "the daemon cannot open a link", args: "node link error", subject: "node",
		text: "$node cannot open link $link: $error", remedy: "free the port or correct the interface in ha.cf; the daemon keeps trying"})
	PortInUse = links.declare(Kind{code: "port-in-use", level: Degraded, meaning: "another program has the UDP port", args: "node port program pid", subject: "node",
		text: "UDP port $port on $node is in use by $program (pid $pid)", remedy: "stop that program, or change udpport in ha.cf on all nodes"})
	PortInUseByUnknown = PortInUse.variant(Kind{args: "node port", text: "UDP port $port on $node is in use", remedy: "ss -ulpn shows by what"})
	PortDiffers        = links.declare(Kind{code: "port-differs", level: Degraded, meaning: "heartbeats arrive at another port; a firewall may hide this", args: "sender port node own", subject: "sender",
		text: "$sender sends its heartbeats to UDP port $port, but udpport in ha.cf on $node is $own", remedy: "set the same udpport on all nodes, then stop and start the daemon whose file was wrong"})

	NoInterface = links.declare(Kind{code: "interface", level: Degraded, meaning: "an interface of ha.cf is missing or down", args: "node interface", subject: "node",
		text: "the interface $interface of ha.cf does not exist on $node", remedy: "correct ha.cf; ip -br link lists the interfaces"})
	InterfaceDown = NoInterface.variant(Kind{args: "node interface", text: "the interface $interface on $node is down or has no carrier", remedy: "check the cable, and: ip link set $interface up"})
	LinkDown      = links.declare(Kind{code: "link-down", level: Degraded, meaning: "one of several links is dead", args: "link node peer", subject: "link",
		text: "link $link between $node and $peer is down", remedy: "check cable, switch and firewall; quorate links shows the counters"})
	LinkLossy = links.declare(Kind{code: "link-lossy", level: Degraded, meaning: "three or more gaps in a peer's last 64 heartbeats; it clears after 32 without one", args: "link node losses", subject: "link",
		text: "link $link loses packets: of the heartbeats to $node, $losses", remedy: "check cable, switch port, load and rate limits; ip -s link show $link counts errors"})
	PingNodeDown = links.declare(Kind{code: "ping-node-down", level: Degraded, meaning: "a ping node does not answer", args: "node host", subject: "node",
		text: "$node cannot reach the ping node $host", remedy: "check the network between them, and the ping line in ha.cf"})

	AddressChanged = links.declare(Kind{code: "address-changed", level: Degraded, mild: Warning, meaning: "a node's address is in no `ucast` line; a warning while the link works",
		args: "node link address expected", subject: "node", text: "$node sends its heartbeats on $link from the address $address, which is in no ucast line; none come from $expected", remedy: restoreAddress})
	OwnAddressChanged = AddressChanged.variant(Kind{args: "node link", text: "$node hears nobody on $link, and has none of the addresses in the ucast lines of that link"})
	DuplicateAddress  = links.declare(Kind{code: "duplicate-address", level: Degraded, meaning: "another machine answers ARP for a node's IPv4 address; its peers may blame a firewall",
		args: "node interface address mac", subject: "node", text: "another machine ($mac) also answers for $address, the address of $node on $interface, and may get the heartbeats that are meant for $node",
		remedy: "give that machine another address; the switch shows the port of its MAC address"})

	NarrowPath = links.declare(Kind{code: "mtu", level: Degraded, meaning: "large packets are lost; a warning if MTUs only differ", args: "node peer size", subject: "node",
		text: "MTU problem between $node and $peer: small packets pass, packets of $size bytes do not", remedy: "set the same MTU on both ends and on every switch or tunnel between them"})
	MTUDiffers = NarrowPath.variant(Kind{level: Warning, args: "interface how", subject: "interface",
		text: "the MTU of $interface differs between nodes: $how", remedy: "set the same MTU everywhere: ip link set $interface mtu N"})
)
