nodes:
  a:
    attributes: {rack: one}
    utilization: {cpu: 4}
  b:
  c:
options:
  no-quorum-policy: stop
defaults:
  meta: {migration-threshold: 3}
  op: {timeout: 30s}
fence: disable
resources:
  vip:
    agent: ocf:quorate:IPaddr
    params: {ip: 192.0.2.20}
    group: front
    check: process:haproxy
  app:
    agent: ocf:quorate:Dummy
    params: {fake: "010"}
    group: front
    op: {monitor.interval: 5s}
    notify: /usr/local/bin/tell
  front:
    members: [vip, app]
    failback: 30s
    prefer: [a=200, b]
  db:
    agent: ocf:quorate:Stateful
    promotable: true
    meta: {clone-max: 2}
    avoid: c
  db-clone:
    meta: {priority: 5}
  report:
    agent: systemd:report
    operations:
      - {name: monitor, interval: 1min}
    after: db-clone
    apart: front
    with: db-clone
lvs:
  dns:
    address: 198.51.100.53:53
    real: 10.0.0.13
    protocol: udp
    anycast: "yes"
  web:
    address: 192.0.2.10:80
    real: [10.0.0.11, 10.0.0.12 weight=2]
    check: http:/health
    password: lrm://
    gateway: 10.0.0.254
    without-quorum: serve
    prefer: b
alerts:
  chat:
    webhook: lrm://
  ops: {mail: ops@example.org}
cib:
  constraints:
    - element: rsc_location
      id: in-rack-one
      rsc: report
      contains:
        - element: rule
          id: in-rack-one-rule
          score: 50
          contains:
            - {element: expression, id: rack, attribute: rack, operation: eq, value: one}
