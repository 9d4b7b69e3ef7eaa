package hacf

import "path"

// retired are the clients of Heartbeat that need its daemon's own interface, each
// with what to use in its place.
var retired = map[string]string{
	"dopd":    "remove the line, and in drbd.conf the fence-peer handler drbd-peer-outdater, which fails without dopd and can block a promotion; with crm yes use crm-fence-peer.sh, otherwise DRBD's quorum (docs/v1.md)",
	"hbagent": "remove the line; the directive metrics and alert agents report the state of the cluster",
	"quorumd": "remove the line; the directive arbiter adds a voter that runs no resources",
	"cibmon":  "remove the line; quorate cib log lists the changes of the configuration",
}

// inTree reports whether a program lies in the directory of a package's daemons,
// whatever the prefix.
func inTree(program, pkg string) bool { return path.Base(path.Dir(program)) == pkg }

// retiredRemedy says what to do about a respawn line whose program cannot work with
// this daemon, installed or not. It is "" for other programs.
func retiredRemedy(program string) string {
	name := path.Base(program)
	switch {
	case inTree(program, "heartbeat"):
		return retired[name]
	case inTree(program, "pacemaker") && builtins[name] != "":
		return "remove the line; crm yes starts all that is needed"
	}
	return ""
}
