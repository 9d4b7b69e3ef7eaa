# For nfpm; package.sh stages the files.
name: quorate-compat
arch: all
version: ${PACKAGE_VERSION}
version_schema: none
release: "1"
section: admin
priority: optional
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |-
  traditional command names and schemas for Quorate
  Provides crm_mon, cibadmin, cl_status, ipvsadm, ldirectord, mon and related
  commands as links to quorate, and the configuration schemas, so that pcs,
  crmsh and existing scripts work unchanged.
contents:
  - {src: quorate-compat.root/usr, dst: /usr, type: tree}
scripts:
  postinstall: compat-postinst
  postremove: compat-postrm
rpm:
  scripts: {posttrans: compat-posttrans}
# pcs, crmsh and some agents depend on what is provided; pcs 0.12 on version 3.
# Beside Corosync's idle unit, crmsh would report a running cluster as stopped.
overrides:
  deb:
    depends: ["quorate (>= ${PACKAGE_VERSION}-1)"]
    provides: [pacemaker (= 3.0.2), pacemaker-cli-utils (= 3.0.2), corosync (= 3.1.9)]
    conflicts: [pacemaker, pacemaker-cli-utils, pacemaker-common, pacemaker-remote, corosync, heartbeat, ipvsadm, ldirectord, mon]
  rpm:
    depends: ["quorate >= ${PACKAGE_VERSION}-1"]
    provides: [pacemaker = 3.0.2, pacemaker-cli = 3.0.2, pcmk-cluster-manager = 3.0.2, corosync = 3.1.9]
    conflicts: [pacemaker, pacemaker-cli, pacemaker-schemas, pacemaker-remote, corosync, heartbeat, ipvsadm, ldirectord, mon]
