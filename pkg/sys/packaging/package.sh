#!/bin/bash
# package.sh BIN DIST ARCH..., from the top of the source. BIN is the program for this machine.
# The Makefile sets GO, LDFLAGS and FORMATS; NFPM, DEB_COMPRESSION and PACKAGE_VERSION may be overridden.
set -euo pipefail
umask 022
bin=$1 here=$(realpath "$(dirname "$0")")
mkdir -p "$2"
dist=$(realpath "$2")
shift 2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for arch; do
	[[ $arch =~ ^(amd64|arm64|s390x|ppc64le)$ ]] || { echo "ARCH=$arch: choose from amd64, arm64, s390x and ppc64le" >&2; exit 1; }
done
if [[ -z ${NFPM:-} ]]; then
	NFPM=$PWD/bin/nfpm
	CGO_ENABLED=0 GOBIN=$PWD/bin $GO install -trimpath github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
fi

export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export MAINTAINER=${MAINTAINER:-The Quorate authors <maintainers@quorate.example>}
read -r _ built _ < <("$bin" --version)
version=${built%%+*}
# A snapshot sorts before its release, and after older snapshots.
if [[ $built == *+* && $(git describe --tags --dirty 2>/dev/null) != "v$version" ]]; then
	version+="~git$(date -ud "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S).${built#*+}"
fi
export PACKAGE_VERSION=${PACKAGE_VERSION:-$version}

# stage FORMAT lays out both packages in the way of that format's distributions.
stage() {
	local core=$work/$1/quorate.root/usr compat=$work/$1/quorate-compat.root/usr c p doc
	"$here/stage.sh" "$bin" /usr "$core" "$compat"
	cp "$here"/{preinst,postinst,prerm,postrm,compat-post*} "$work/$1"
	install -D -m 0644 "$here/sysusers.conf" "$core/lib/sysusers.d/quorate.conf"
	sed -i 's,/usr/etc/,/etc/,; s,/usr/var/,/var/,' "$core/share/doc/quorate/examples/heartbeat.init"
	chmod 0644 "$core/share/doc/quorate/examples/authkeys"
	# resource-agents and cluster-glue own these names, and must stay installable.
	for c in ha_logd ha_logger ocf-tester sfex_init sfex_stat; do
		find "$compat" \( -name "$c" -o -name "$c.*" \) -delete
	done
	# Each command once, where it has always been.
	rm "$compat"/bin/* "$compat"/sbin/pacemaker-*
	for c in cl_status moncmd monshow; do
		rm "$compat/sbin/$c"
		ln -s quorate "$compat/bin/$c"
	done
	gzip -9n "$core"/share/man/man8/* "$compat"/share/man/man8/*
	if [[ $1 == rpm ]]; then
		rm "$compat"/lib/systemd/system/{pacemaker,corosync}.service # compat-posttrans makes them
		mkdir "$compat/libexec"
		mv "$compat/lib/pacemaker" "$compat/libexec"
		install -D -m 0644 LICENSE "$core/share/licenses/quorate/LICENSE"
		return
	fi
	mv "$core/share/zsh/site-functions" "$core/share/zsh/vendor-completions"
	for p in quorate quorate-compat; do
		doc=$work/deb/$p.root/usr/share/doc/$p
		install -D -m 0644 "$here/copyright" "$doc/copyright"
		printf '%s (%s-1) unstable; urgency=medium\n\n  * Build of Quorate %s.\n\n -- %s  %s\n' \
			"$p" "$PACKAGE_VERSION" "$built" "$MAINTAINER" "$(date -uRd "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.Debian.gz"
	done
	gzip -9n <CHANGELOG.md >"$core/share/doc/quorate/changelog.gz"
}

# pack NAME FORMAT
pack() (
	cd "$work/$2"
	cat "$here/$1.yaml" - >nfpm.yaml <<<"deb: {compression: ${DEB_COMPRESSION:-gzip}}"
	"$NFPM" package -p "$2" -t "$dist"
)

for ARCH; do
	export ARCH
	program=$bin
	if [[ $ARCH != "$($GO env GOHOSTARCH)" ]]; then
		program=$work/quorate-$ARCH
		CGO_ENABLED=0 GOARCH=$ARCH $GO build -trimpath -ldflags "$LDFLAGS" -o "$program" ./cmd/quorate
	fi
	for format in $FORMATS; do
		if [[ $format == tar ]]; then
			name=quorate-$PACKAGE_VERSION-linux-$ARCH
			"$here/stage.sh" "$bin" /usr/local "$work/$name" "$work/$name"
			install "$program" "$work/$name/bin/quorate"
			install -m 0644 LICENSE "$work/$name/share/doc/quorate"
			tar -C "$work" --sort=name --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" -czf "$dist/$name.tar.gz" "$name"
			continue
		fi
		if [[ ! -d $work/$format ]]; then
			stage "$format"
			pack quorate-compat "$format"
		fi
		install "$program" "$work/$format/quorate.root/usr/bin/quorate"
		pack quorate "$format"
	done
done
"$here/repository.sh" "$dist"
