#!/bin/sh
# Writes VERSION/local.tar.gz with a released program: make.sh PROGRAM VERSION
# Each stack has a service that has been switched from the queue Old to the queue New, and that the release has not seen stable.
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

# write_app STACK COMMIT RESOURCES
write_app() {
	mkdir -p "$1/$2"
	echo '{"version": "36.0.0", "artifacts": {"'"$1"'": {"type": "aws:cloudformation:stack", "environment": "aws://123456789012/us-east-1",
		"properties": {"templateFile": "template.json"}}}}' >"$1/$2/manifest.json"
	echo '{"Resources": {'"$3"'}}' >"$1/$2/template.json"
}

# queue STACK LOGICALID
queue() {
	echo '"'"$2"'": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "'"$1-$2"'"}}'
}

# service REF prints a service whose tasks use a queue or a parameter.
service() {
	echo '"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"ContainerDefinitions": [
			{"Name": "app", "Image": "shop", "Environment": [{"Name": "QUEUE", "Value": {"Ref": "'"$1"'"}}]}]}},
		"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}}'
}

# write_nested COMMIT QUEUE RESOURCES writes a stack that passes a queue to the service in its nested stack.
write_nested() {
	write_app nested "$1" "$3"', "Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/inner.json", "Parameters": {"Queue": {"Ref": "'"$2"'"}}}}'
	echo '{"Parameters": {"Queue": {"Type": "String"}}, "Resources": {'"$(service Queue)"'}}' >"nested/$1/inner.json"
}

for stack in postponed failed killed; do
	write_app $stack first "$(queue $stack Old), $(service Old)"
	write_app $stack second "$(queue $stack New), $(service New)"
	/mnt/slipway deploy --app $stack/first --yes
done

# The delete of the queue is postponed.
/mnt/slipway deploy --app postponed/second --yes --force-stateful-recreation --no-wait

# Only the delete of the task definition is postponed. The third commit, which removes the queue, is left to the test.
write_nested first Old "$(queue nested Old)"
write_nested second New "$(queue nested Old), $(queue nested New)"
write_nested third New "$(queue nested New)"
/mnt/slipway deploy --app nested/first --yes
/mnt/slipway deploy --app nested/second --yes

# A deploy fails after the update of the service, because a name is taken.
write_app failed broken "$(queue failed New), $(service New)"',
	"Taken": {"Type": "AWS::SQS::Queue", "DependsOn": "Web", "Properties": {"QueueName": "postponed-New"}}'
if /mnt/slipway deploy --app failed/broken --yes --force-stateful-recreation --disable-validation --no-rollback --no-wait; then
	exit 1
fi

# A deploy is killed while it waits for the service.
/mnt/slipway deploy --app killed/second --yes --force-stateful-recreation --sandbox-speed 1 --json-into /mnt/events.jsonl &
until grep -s RESOURCE_STARTED /mnt/events.jsonl | grep -q '"logicalId":"Web"'; do sleep 0.2; done
sleep 2
kill -KILL $!
wait $! || true
date -u +%Y-%m-%dT%H:%M:%SZ >../written
