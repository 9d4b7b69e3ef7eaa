package rack

// Launcher is the script in each node that runs the daemon with the rack's reset line.
// A node with an init system of its own runs it in place of [Machine.StartDaemon].
const Launcher = unitPath
