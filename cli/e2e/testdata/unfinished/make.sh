#!/bin/sh
# Writes VERSION/local.tar.gz with a released program: make.sh PROGRAM VERSION
# A cancelled deploy has replaced a retained queue, and has left a stream unfinished. plan.json is the plan of a corrected app.
set -eu

if [ "${1:-}" != --inside ]; then
	here=$(cd "$(dirname "$0")" && pwd)
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	cp "$1" "$work/slipway"
	cp "$0" "$work/make.sh"

	# Stored data names the user, the host and the working directory, which are always the same in these namespaces.
	# shellcheck disable=SC2016 # The inner shell expands $0.
	env -i PATH="$PATH" USER=root unshare --map-root-user --uts --mount-proc --pid --kill-child \
		sh -c 'hostname build && mount --bind "$0" /mnt && exec sh /mnt/make.sh --inside' "$work"
	mkdir -p "$here/$2"
	tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -C "$work/out" -cf - . | gzip -9n >"$here/$2/local.tar.gz"
	exit
fi

export HOME=/mnt/home SLIPWAY_LOCAL=1
mkdir -p "$HOME" /mnt/out/project
cd /mnt/out/project

# write_app DIRECTORY QUEUE SHARDS
write_app() {
	mkdir -p "$1"
	echo '{"version": "36.0.0", "artifacts": {"shop": {"type": "aws:cloudformation:stack", "environment": "aws://123456789012/us-east-1",
		"properties": {"templateFile": "shop.template.json"}}}}' >"$1/manifest.json"
	echo '{"Resources": {
		"Queue": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {"QueueName": "'"$2"'"}},
		"Stream": {"Type": "AWS::Kinesis::Stream", "DependsOn": "Queue", "Properties": {"Name": "events", "ShardCount": '"$3"'}}}}' >"$1/shop.template.json"
}
write_app first original 1
write_app second replacement 2
write_app corrected replacement 3

/mnt/slipway deploy --app first --yes
/mnt/slipway deploy --app second --yes --force-stateful-recreation --sandbox-speed 1 --json-into /mnt/events.jsonl &
until grep -s RESOURCE_STARTED /mnt/events.jsonl | grep -q '"logicalId":"Stream"'; do sleep 0.2; done
sleep 2
kill -TERM $!
wait $! || true
/mnt/slipway plan --app corrected --out plan.json
date -u +%Y-%m-%dT%H:%M:%SZ >../written
