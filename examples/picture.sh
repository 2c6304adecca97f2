#!/bin/sh
# Prints a deploy of examples/orders to the simulated AWS as a terminal of 100 columns shows it, for the README's picture.
# $1 is the directory of the slipway binary.
set -eu
sandbox=$(mktemp -d)
trap 'rm -rf "$sandbox"' EXIT
export PATH="$1:$PATH" SLIPWAY_LOCAL_DIR="$sandbox" AWS_REGION=us-east-1 TERM=xterm-256color
cd "$(dirname "$0")/orders"

# CI=1 turns the live display into lines, which the picture leaves out, as a terminal does at the end.
command='slipway deploy --all --yes --local'
echo "\$ $command"
script --quiet --return --command "stty cols 100; CI=1 $command" /dev/null </dev/null |
	tr -d '\r' | sed -e '/^[0-9][0-9]:[0-9][0-9]:/d'
