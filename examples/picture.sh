#!/bin/sh
# Prints the plan of a risky change to examples/orders as a terminal of 135 columns shows it, for the README's picture.
# $1 is the directory of the slipway binary.
set -eu
sandbox=$(mktemp -d)
trap 'rm -rf "$sandbox"' EXIT
export PATH="$1:$PATH" SLIPWAY_LOCAL_DIR="$sandbox" AWS_REGION=us-east-1 TERM=xterm-256color
cd "$(dirname "$0")/orders"

slipway deploy --all --yes --local >/dev/null 2>&1

# CI=1 turns off the live display, which a terminal would have erased at the end.
command='slipway diff OrdersService --exclusively --local -c queueName=orders'
echo "\$ $command"
script --quiet --return --command "stty cols 135; CI=1 $command" /dev/null </dev/null | tr -d '\r'
