package ipvsadm

// usage is what -h prints.
const usage = `ipvsadm shows and changes what this director distributes.

  ipvsadm -L|-l [SERVICE] [-n] [--stats|--rate|--thresholds|--persistent-conn|--tun-info] [--exact] [--nosort]
  ipvsadm -L -c [-n]                connections; --timeout or --daemon: those of the kernel
  ipvsadm -A|-E SERVICE [-s SCHEDULER] [-p [SECONDS]] [-M NETMASK] [--pe sip] [-o] [-b FLAGS]
  ipvsadm -D SERVICE
  ipvsadm -a|-e SERVICE -r HOST[:PORT] [-g|-i|-m] [-w WEIGHT] [-x UPPER] [-y LOWER]
                [--tun-type ipip|gue|gre] [--tun-port PORT] [--tun-nocsum|--tun-csum|--tun-remcsum]
  ipvsadm -d SERVICE -r HOST[:PORT]
  ipvsadm -C                        removes all services
  ipvsadm -Z [SERVICE]              sets counters to 0
  ipvsadm -S [-n] | ipvsadm -R      writes all services as commands, and reads such commands
  ipvsadm --set TCP TCPFIN UDP      seconds for which idle connections are kept; 0 leaves one as it is
  ipvsadm --start-daemon master|backup --mcast-interface IF [--syncid N] [--mcast-group ADDRESS]
                [--mcast-port PORT] [--mcast-ttl TTL] [--sync-maxlen BYTES]
  ipvsadm --stop-daemon master|backup

SERVICE is one of -t HOST[:PORT] (TCP), -u HOST[:PORT] (UDP), --sctp-service HOST[:PORT] and -f MARK [-6]; IPv6 is
written as [ADDRESS]:PORT. A service without a port is one of every port, and has to be persistent.

  -s  rr, wrr, lc, wlc (default), lblc, lblcr, dh, sh, sed, nq, fo, ovf, mh: as far as the kernel has them
  -p  clients keep their real server, for 360 seconds by default; -M makes clients of one network one client
  -o  each datagram is scheduled by itself (UDP)
  -b  sh-fallback, sh-port, mh-fallback, mh-port or flag-1 to flag-3, joined by commas
  -g  direct routing (default)    -i  tunnel    -m  masquerading (NAT)
  -w  share of the connections, 1 by default; 0 gets no new ones
  -x  number of connections from which on there are no new ones, until there are fewer than -y

Long forms: --add-service --edit-service --delete-service --add-server --edit-server --delete-server --clear --list
--zero --save --restore --tcp-service --udp-service --fwmark-service --ipv6 --scheduler --persistent --netmask --ops
--sched-flags --real-server --gatewaying --ipip --masquerading --weight --u-threshold --l-threshold --connection --numeric
`
