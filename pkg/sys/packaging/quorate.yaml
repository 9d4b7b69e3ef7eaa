# For nfpm; package.sh stages the files.
name: quorate
arch: ${ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
release: "1"
section: admin
priority: optional
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |-
  high-availability cluster manager
  Quorate keeps addresses and services running on a group of servers. It reads
  the configurations of Heartbeat and Pacemaker, and runs their resource agents
  and fence agents.
recommends: [dbus]
suggests: [quorate-compat, resource-agents, fence-agents]
contents:
  - {src: quorate.root/usr, dst: /usr, type: tree}
  - {dst: /etc/ha.d, type: dir}
  - {dst: /etc/ha.d/resource.d, type: dir}
  - {dst: /var/lib/heartbeat, type: dir}
scripts:
  preinstall: preinst
  postinstall: postinst
  preremove: prerm
  postremove: postrm
