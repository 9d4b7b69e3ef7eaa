#!/bin/bash
# in-root.sh ROOT PROGRAM ARG..., for "go test -exec": runs a test with the folder ROOT as its system.
# The test still finds its program, the source and Go.
set -euo pipefail
if [[ ${1:-} != --unshared ]]; then exec unshare --mount "$0" --unshared "$@"; fi
root=$2
shift 2
mount --bind "$root" "$root"
mount -t tmpfs tmpfs "$root/run"
goroot=$(go env GOROOT) here=$PWD
for dir in /dev /proc /sys "$goroot" "$(go env GOCACHE)" "$(go env GOMODCACHE)" "$(dirname "$(go env GOMOD)")" "$(dirname "$1")"; do
	mkdir -p "$root$dir"
	mount --rbind "$dir" "$root$dir"
done
GOCACHE=$(go env GOCACHE) GOMODCACHE=$(go env GOMODCACHE)
export GOCACHE GOMODCACHE PATH=$goroot/bin:/usr/sbin:/usr/bin TMPDIR=/tmp
# Not chroot, under which the nodes of a lab could not change their root.
cd "$root"
pivot_root . mnt
hash -r
umount --lazy /mnt
cd "$here"
exec "$@"
