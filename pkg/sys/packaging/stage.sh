#!/bin/sh
# stage.sh BIN PREFIX CORE COMPAT, from the top of the source: lays out an installation for PREFIX.
# CORE gets the files with names of our own, COMPAT those with names that other software uses too.
set -eu
umask 022
bin=$1 prefix=$2 core=$3 compat=$4
bash=share/bash-completion/completions fish=share/fish/vendor_completions.d man=share/man/man8
doc=$core/share/doc/quorate

for d in bin $bash $fish $man; do mkdir -p "$core/$d" "$compat/$d"; done
mkdir -p "$doc/examples" "$core/lib/ocf/resource.d/quorate" "$core/lib/systemd/system" "$core/share/zsh/site-functions" \
	"$compat/sbin" "$compat/share/heartbeat" "$compat/lib/heartbeat" "$compat/lib/pacemaker"

install -m 0755 "$bin" "$core/bin/quorate"
for a in $("$bin" --list-agents); do ln -s ../../../../bin/quorate "$core/lib/ocf/resource.d/quorate/$a"; done
"$bin" man "$core/$man"
"$bin" completion bash >"$core/$bash/quorate"
"$bin" completion zsh >"$core/share/zsh/site-functions/_quorate"
"$bin" completion fish >"$core/$fish/quorate.fish"
install -m 0644 ./*.md docs/*.md docs/*.json docs/*.png docs/*.svg "$doc"
sed -i -E 's,\]\((docs|\.\.)/,](,g' "$doc"/*.md # the pages are now in one directory
install -D -m 0644 -t "$doc/dev" docs/dev/*
for f in docs/examples/*; do
	[ -f "$f" ] || continue
	to=$doc/examples/${f##*/}
	sed "s,/usr/local/,$prefix/,g" "$f" >"$to"
	[ "$(head -c 2 "$f")" != '#!' ] || chmod 0755 "$to"
done
chmod 0600 "$doc/examples/authkeys"
install -D -m 0644 -t "$doc/examples/ansible" docs/examples/ansible/*.y*ml
(cd docs/examples && find ansible/roles -type f) | while read -r f; do install -D -m 0644 "docs/examples/$f" "$core/share/$f"; done
cp "$doc"/examples/quorate*.service "$core/lib/systemd/system"

"$bin" cib schemas "$compat/share/pacemaker"
for d in lib lib64; do install -D -m 0755 pkg/sys/packaging/haresources2cib.py "$compat/$d/heartbeat/haresources2cib.py"; done
# pcs and crmsh find, start and stop the cluster by these names. Under another prefix they would shadow the real ones.
if [ "$prefix" = /usr ]; then
	mkdir -p "$compat/lib/systemd/system"
	for u in pacemaker corosync; do ln -s quorate.service "$compat/lib/systemd/system/$u.service"; done
	ln -s ../bin/quorate "$compat/sbin/corosync-quorumtool"
fi
# Only a package can exclude Heartbeat's, whose removal stops the unit of this name.
if [ "$core" != "$compat" ]; then
	mkdir -p "$compat/lib/systemd/system"
	ln -s quorate.service "$compat/lib/systemd/system/heartbeat.service"
fi
for c in $("$bin" --list); do
	ln -s quorate "$compat/bin/$c"
	ln -s ../bin/quorate "$compat/sbin/$c"
	ln -s quorate "$compat/$bash/$c"
	ln -s quorate.fish "$compat/$fish/$c.fish"
	case $c in
	hb_*) ln -s ../../bin/quorate "$compat/share/heartbeat/$c" ;;
	heartbeat) ln -s ../../bin/quorate "$compat/lib/heartbeat/$c" ;;
	pacemaker-*) ln -s ../../bin/quorate "$compat/lib/pacemaker/$c" ;;
	esac
done
[ "$core" = "$compat" ] || find "$core/$man" -type f ! -name 'quorate*' -exec mv -t "$compat/$man" {} +
