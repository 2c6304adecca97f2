#!/bin/sh
# Generates the data that a release stores, for the compatibility tests of later releases:
#
#	make.sh CHECKOUT RELEASE
#
# builds the release in CHECKOUT, deploys the stacks of app/ with it, and writes beside this script
#
#	RELEASE.tar.gz         the folder of --local
#	RELEASE-bucket.tar.gz  the objects of a state bucket: the same stacks and runs, with the run log of --direct
#
# The stacks:
#
#	halted  was interrupted, and recovered by the next command: it has a rollback journal
#	steady  is deployed
#	undone  has failed and was rolled back
#	stuck   has failed with --no-rollback: it has a rollback journal
#	cut     was interrupted while its database was being created: a run in flight
#
# It needs Linux, unshare, Go and python3, and about half a minute.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
if [ -z "${SLIPWAY_MADE:-}" ]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	(cd "$1" && go build -o "$work/slipway" ./cli && go build -o "$work/unpack" "$here/bucket.go")
	# What is written names who has asked, and from where.
	env -i PATH="$PATH" SLIPWAY_MADE="$work" HOME="$work" USER=root \
		unshare --map-root-user --uts sh -c 'hostname build && exec sh "$@"' sh "$0" "$1" "$2"
	exit
fi

cd "$SLIPWAY_MADE"
cp -r "$here/app" app

deploy="./slipway deploy --local --local-dir plane --region us-east-1 --yes --app app"
interrupt() {
	$deploy "$1" --sandbox-speed 1 &
	sleep 3
	kill -KILL $!
	wait $! 2>/dev/null || true
}

interrupt halted
$deploy steady
if $deploy undone; then exit 1; fi
if $deploy stuck --no-rollback; then exit 1; fi
interrupt cut

# What is in the write-ahead logs goes into the files.
for file in plane/*.db; do
	python3 -c 'import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
for statement in "PRAGMA wal_checkpoint(TRUNCATE)", "PRAGMA journal_mode = DELETE", "VACUUM":
    db.execute(statement).fetchall()' "$file"
done
pack() {
	tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -C "$1" -cf "$1.tar" .
	gzip -9n <"$1.tar" >"$here/$2.tar.gz"
}
pack plane "$2"
./unpack plane/slipway.db bucket
pack bucket "$2-bucket"
