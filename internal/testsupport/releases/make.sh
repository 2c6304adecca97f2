#!/bin/sh
# Writes the test data of a release:
#
#	make.sh CHECKOUT VERSION [PROGRAM]
#
# CHECKOUT is a checkout of the release, and is not changed. The script builds the release's program there, unless PROGRAM names
# one that is already built. It also compiles the generator in generate/ against the release's packages. The generator then uses
# the release in each mode, and the script packs the results into testdata/VERSION/{local,direct,controlplane}.tar.gz.
# While you extend the generator, MODES=direct writes only that archive.
#
# It needs Linux, unshare, GNU tar, Git and Go. It uses no AWS account and no emulator.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
checkout=$(cd "$1" && pwd)
data=$here/testdata/$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ $# -gt 2 ]; then
	cp "$3" "$work/slipway"
else
	go -C "$checkout" build -o "$work/slipway" ./cli/slipway
fi

# The overlay shows this directory's packages to the compiler as if they were part of the checkout.
for file in "$here"/*.go "$here"/policies/* "$here"/fakeaws/*.go "$here"/fakeplane/*.go "$here"/generate/*.go; do
	printf '"%s":"%s"\n' "$checkout/internal/testsupport/releases${file#"$here"}" "$file"
done | paste -sd, | sed 's/.*/{"Replace":{&}}/' >"$work/overlay.json"
go -C "$checkout" build -overlay "$work/overlay.json" -tags releasedata -o "$work/generate" ./internal/testsupport/releases/generate

# Stored data names the user, the host and the working directory. In its own namespaces the generator is always root@build in /mnt,
# and no process that it starts outlives it.
mkdir -p "$work/out" "$data"
for mode in ${MODES:-local direct controlplane}; do
	# shellcheck disable=SC2016 # The inner shell expands $0 and $1.
	env -i PATH="$PATH" USER=root unshare --map-root-user --uts --mount-proc --pid --kill-child \
		sh -c 'hostname build && mount --bind "$0" /mnt && exec /mnt/generate /mnt/slipway /mnt/out "$1"' "$work" "$mode"
	tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -C "$work/out/$mode" -cf "$work/$mode.tar" .
	gzip -9n <"$work/$mode.tar" >"$data/$mode.tar.gz"
done
