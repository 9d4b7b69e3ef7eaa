package vm

// labUnit starts the program that serves the lab before anything that needs a disk or a
// network.
const labUnit = `[Unit]
Description=What the lab asks for
DefaultDependencies=no
Before=sysinit.target network.target network-online.target

[Service]
Type=notify
ExecStart=/lab/guest
StandardOutput=tty
TTYPath=/dev/console
`

// systemd makes a machine whose first process is Debian's systemd. Nobody logs in at it, and
// nothing is enabled but what its files say.
func (s *Spec) systemd(a *archive) {
	const units = "/etc/systemd/system/"
	s.Packages = append(s.Packages, "systemd")
	a.link("/init", "/lib/systemd/systemd")
	for _, name := range []string{"poweroff", "reboot"} {
		a.link("/sbin/"+name, "/bin/systemctl")
	}
	a.text(units+"lab.service", labUnit, 0o644)
	a.link(units+"sysinit.target.wants/lab.service", "../lab.service")
	a.link(units+"default.target", "/lib/systemd/system/multi-user.target")
	a.link(units+"getty.target", "/dev/null")
	// Without a number it would be a first boot, at which everything is enabled.
	a.text("/etc/machine-id", "0123456789abcdef0123456789abcdef\n", 0o444)
}
