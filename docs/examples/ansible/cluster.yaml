nodes:
  n1: 10.0.1.1
  n2: 10.0.1.2
  n3: 10.0.1.3
fence: disable
lvs:
  web:
    address: 192.0.2.10:80
    real:
      - 10.0.0.11
      - 10.0.0.12
    check: http:/health
    gateway: 10.0.0.254
    without-quorum: serve
