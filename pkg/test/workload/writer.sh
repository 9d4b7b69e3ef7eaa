#!/bin/bash
# Heartbeat-style agent: writer NAME SECONDS start|stop|status
#
# The service daemonizes and appends to /lab/shared.data 50 times a second. After
# SIGTERM it goes on for SECONDS, or for ever while /run/NAME.hang exists.
#
# "writer NAME 0 outside", run by hand, adds a part that the cluster can neither
# stop nor find, like a virtual machine under a hung hypervisor.
name=$1 seconds=$2

alive() { [ -s "/run/$name.$1" ] && read -r pid <"/run/$name.$1" && kill -0 "$pid" 2>/dev/null; }
running() { alive pid || alive outside; }
record() { echo "$name $HOSTNAME $begun ${EPOCHREALTIME/[.,]/} $1" >>/lab/shared.data; }

serve() {
	begun=${EPOCHREALTIME/[.,]/} end=
	trap ': "${end:=$((${EPOCHREALTIME/[.,]/} + seconds * 1000000))}"' TERM
	exec 3<> <(:) # reading this with a timeout sleeps without a fork
	record running
	echo $$ >"/run/$name.$1"
	while [ -z "$end" ]; do
		record running
		read -rt 0.02 -u 3
	done
	while ((${EPOCHREALTIME/[.,]/} < end)) || [ -e "/run/$name.hang" ]; do
		record stopping
		read -rt 0.02 -u 3
	done
	record stopped
	rm "/run/$name.$1"
}

case $3 in
serve) serve pid ;;
outside) serve outside ;;
start)
	alive pid || setsid -f "$0" "$name" "$seconds" serve </dev/null >/dev/null 2>&1
	until alive pid; do sleep 0.02; done
	;;
stop)
	alive pid && kill "$pid"
	while running; do sleep 0.1; done
	;;
status | monitor)
	running || { echo stopped; exit 3; }
	echo running
	;;
*) exit 3 ;;
esac
exit 0
