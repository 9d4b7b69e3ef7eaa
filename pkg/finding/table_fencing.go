package finding

const fencing section = "Fencing"

// Why fencing would not work.
var (
	FencingOff = fencing.declare(Kind{code: "fencing-off", level: Warning, meaning: "there are devices, but fencing is disabled",
		text: "fence devices are configured, but fencing is disabled", remedy: "quorate fence enable", does: does{{Do: EnableFencing}}})
	NoFenceDevice = fencing.declare(Kind{code: "no-fence-device", level: Degraded, meaning: "fencing is enabled without a device; a warning without resources",
		text: noDevice, remedy: "quorate fence add, or quorate fence disable if the nodes share no data", does: does{{Do: AddFenceDevice}, {Do: DisableFencing}}})
	NoFenceDeviceYet = NoFenceDevice.variant(Kind{level: Warning, text: noDevice + " unless the nodes have watchdogs"})

	Unfenceable = fencing.declare(Kind{code: "unfenceable", level: Degraded, meaning: "no device covers a node, its device was stopped, or no other node may use it", args: "node why", subject: "node",
		text: "$why: if it fails, a takeover rests on its own deadline or needs a confirmation", remedy: "quorate fence add NAME AGENT --node $node; quorate why $node shows the details", does: does{{Do: AddFenceDevice}}})
	FenceDeviceStopped = Unfenceable.variant(Kind{args: "node why device", remedy: "quorate resource start $device", does: does{{Do: Start, Resource: "$device"}}})
	FenceDeviceBanned  = Unfenceable.variant(Kind{args: "node why device",
		text: "$why: if that fails, nothing takes over", remedy: "allow $device on another node; quorate why $device names the constraints"})

	FenceConfig = fencing.declare(Kind{code: "fence-config", level: Warning, meaning: "a device is set up wrongly; degraded if two nodes have the same BMC or outlet",
		args: "text", subject: "device", text: "$text", remedy: "correct the device with quorate resource set"})
	UnknownFenceAction = FenceConfig.variant(Kind{args: "device command action",
		text: "fence device $device would be asked for $command, which fence agents do not know: fencing would fail", remedy: "quorate resource set $device pcmk_${action}_action="})
	SameOutlet = FenceConfig.variant(Kind{level: Degraded, args: "device node other its",
		text: "fence device $device for $node switches the same machine or outlet as $other for $its: fencing would hit the wrong node", remedy: "correct the address or outlet with quorate resource set"})

	FenceTestFailed = fencing.declare(Kind{code: "fence-test-failed", level: Degraded, meaning: "a [test](monitoring.md#fence-tests) has failed: wrong address, password or plug", args: "device target node success error", subject: "device",
		text: "fence device $device failed its test for $target from $node ($success): $error", remedy: "check the device and its parameters, then run: quorate fence test $device", does: does{{Do: TestFence, Resource: "$device"}}})
	FenceUnreachable = fencing.declare(Kind{code: "fence-unreachable", level: Warning, meaning: "a failed device's `ip` answers no ping", args: "device node address fails", subject: "device",
		text: "fence device $device seems unreachable from $node: its address $address $fails", remedy: "check the address, the device's power and cable, and the route and firewall on the way", does: does{{Do: TestFence, Resource: "$device"}}})
	FenceLoop = fencing.declare(Kind{code: "fence-loop", level: Degraded, mild: Warning, meaning: "`on-fail=fence` [keeps fencing nodes](mistakes.md#restart-back-off); a warning after 10 minutes",
		args: "resource count nodes", subject: "resource", text: "$resource keeps failing, and on-fail=fence fences its node each time: $count times within an hour ($nodes)",
		remedy: "quorate resource stop $resource ends the loop, and the log of a fenced node shows the failure; after the repair: quorate fence history --clear", does: does{{Do: Stop, Resource: "$resource"}}})
)

const noDevice = "fencing is enabled and there is no fence device, so no resource is started or moved"
