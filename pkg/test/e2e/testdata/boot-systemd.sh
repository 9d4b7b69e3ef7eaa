#!/bin/bash
# Boots Debian's systemd with cgroup v2 in a node of a lab, as a container manager would.
# The node's own first process stays, so systemd gets a PID namespace below the node's.
# It starts the units in /var/lib/units and knows the init scripts in /var/lib/init.d.
set -eu

if [ $$ != 1 ]; then
	# The entries of a node's /etc are links to the host's, which is read-only.
	rm -rf /etc/{systemd,init.d,rc?.d,fstab,machine-id}
	mkdir -p /etc/systemd/system /etc/init.d /var/lib/init.d
	cp -r /var/lib/units/. /etc/systemd/system
	cp -r /var/lib/init.d/. /etc/init.d
	tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

	# Nothing may set up the machine: its kernel is the host's.
	for unit in systemd-journald.{service,socket} systemd-journald-{audit,dev-log}.socket systemd-remount-fs.service modprobe@.service user@.service; do
		ln -s /dev/null "/etc/systemd/system/$unit"
	done
	for wants in /lib/systemd/system/*.wants; do mount -t tmpfs none "$wants"; done
	mkdir /etc/systemd/system-generators
	for generator in /lib/systemd/system-generators/*; do ln -s /dev/null "/etc/systemd/system-generators/${generator##*/}"; done
	rm /etc/systemd/system-generators/systemd-sysv-generator

	# systemd mounts over what is no mount point, and would take the host's devices.
	touch /dev/console /var/log/console
	mount --bind /var/log/console /dev/console
	for dir in /dev /run; do mount --rbind $dir $dir; done

	echo $$ >/lab/cgroup.procs
	umount /lab/cgroup.procs # the daemon would take it for the mount of the hierarchy
	exec unshare --cgroup --mount --pid --fork --mount-proc "$0"
fi

mount -t cgroup2 none /sys/fs/cgroup
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
# Only the settings of the network are the node's own.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
mount --make-rshared / # systemd does that itself, except in a container
exec env -i container=lab setpriv --bounding-set -sys_time,-sys_module /lib/systemd/systemd --unit=quorate.service --log-target=console
