#!/bin/sh
# Validates the shipped definitions with the Amazon States Language validator of npm, whose version is $1.
# The validator accepts placeholders for functions and state machines, but needs a real partition in an ARN.
set -eu
cd "$(dirname "$0")"
filled=$(mktemp -d)
trap 'rm -rf "$filled"' EXIT
for definition in run.asl.json settle.asl.json rollout.asl.json ../infra/died.asl.json; do
	# shellcheck disable=SC2016 # a placeholder of the definition, not a variable
	sed 's/\${Partition}/aws/' "$definition" >"$filled/${definition##*/}"
	set -- "$@" --json-path "$filled/${definition##*/}"
done
version=$1
shift
npx --yes "asl-validator@$version" "$@"
