#!/bin/sh
# The demo: deploy examples/orders to the simulated AWS, deploy it again, change it, inspect it and destroy it.
# $1 is the slipway binary, $2 a directory that the demo may fill.
set -eu
slipway=$1
work=$2

export SLIPWAY_LOCAL=1 SLIPWAY_LOCAL_DIR="$work/slipway"
rm -rf "$work/slipway"
cd "$(dirname "$0")/orders"

# step DESCRIPTION ARGUMENT…: shows a command and runs it.
step() {
	if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then format='\n\033[1m== %s\033[0m\n'; else format='\n== %s\n'; fi
	# shellcheck disable=SC2059 # one of two constant formats
	printf "$format" "$1"
	shift
	echo "\$ slipway $*"
	"$slipway" "$@"
}

step "Deploy two stacks" deploy --all --yes
step "Deploy the same assembly again: there are no changes" deploy --all --yes --app cdk.out
step "Plan a change: a new name and timeout for the queue, and a dead-letter queue" \
	diff --all -c visibility=90 -c deadLetters=true -c queueName=orders
step "Deploy that change: the queue is replaced, and what refers to it is updated" \
	deploy --all --yes --force-stateful-recreation --app cdk.out
step "Show the events of the last deploy" events OrdersService
step "List the simulated resources" sandbox list
step "Destroy both stacks" destroy --all --yes --app cdk.out
step "Nothing is left" sandbox list
