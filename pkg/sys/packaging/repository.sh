#!/bin/bash
# repository.sh DIST makes the directory of the packages an apt and a dnf repository, and writes SHA256SUMS.
# SIGNING_KEY names a secret key in gpg's keyring.
set -euo pipefail
shopt -s nullglob
umask 022
cd "$1"
key=${SIGNING_KEY:-} debs=(*.deb) rpms=(*.rpm)

# have PROGRAM PURPOSE PACKAGES: a signed set is meant for publication, so it is whole or fails.
have() {
	command -v "$1" >/dev/null && return
	echo "$2 needs $1, which is missing: install $3, and run make package again" >&2
	[[ -z $key ]] || exit 1
	return 1
}
sign() { gpg --batch --yes --local-user "$key" --digest-algo SHA256 --armor "$@"; }

# What an earlier run has left describes other files.
rm -rf Packages Packages.gz Release Release.gpg InRelease repodata signing-key.asc SHA256SUMS SHA256SUMS.asc

if [[ $key ]]; then
	have gpg Signing gnupg
	gpg --list-secret-keys -- "$key" >/dev/null || { echo "SIGNING_KEY=$key: choose one of: gpg --list-secret-keys" >&2; exit 1; }
	if ((${#rpms[@]})); then
		have rpmsign "Signing an rpm" "rpm (Debian) or rpm-sign (RHEL)"
		rpmsign --define "_gpg_name $key" --define "__gpg $(command -v gpg)" --addsign "${rpms[@]}" >/dev/null
	fi
	gpg --armor --export -- "$key" >signing-key.asc
fi

if ((${#debs[@]})) && have apt-ftparchive "The apt repository" "apt-utils (Debian) or apt (RHEL)"; then
	apt-ftparchive packages . | sed 's,^Filename: \./,Filename: ,' >Packages
	gzip -9nk Packages
	release=$(apt-ftparchive -o APT::FTPArchive::Release::Origin=Quorate release .)
	echo "$release" >Release
	[[ -z $key ]] || sign --clearsign --output InRelease Release
fi

if ((${#rpms[@]})) && have createrepo_c "The dnf repository" "createrepo-c (Debian) or createrepo_c (RHEL)"; then
	createrepo_c --quiet --no-database .
	[[ -z $key ]] || sign --detach-sign repodata/repomd.xml
fi

sha256sum quorate* >SHA256SUMS
[[ -z $key ]] || sign --detach-sign SHA256SUMS
