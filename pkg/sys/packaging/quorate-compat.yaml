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
overrides:
  deb:
    depends: ["quorate (>= ${PACKAGE_VERSION}-1)"]
    # crmsh and some agents depend on these.
    provides: [pacemaker (= 2.1.5), pacemaker-cli-utils (= 2.1.5)]
    conflicts: [pacemaker, pacemaker-cli-utils, pacemaker-common, pacemaker-remote, heartbeat, ipvsadm, ldirectord, mon]
  rpm:
    depends: ["quorate >= ${PACKAGE_VERSION}-1"]
    provides: [pacemaker = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5]
    conflicts: [pacemaker, pacemaker-cli, pacemaker-schemas, pacemaker-remote, heartbeat, ipvsadm, ldirectord, mon]
