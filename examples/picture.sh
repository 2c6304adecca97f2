#!/bin/sh
# Prints the plan of a risky change to a copy of examples/orders as a terminal of 135 columns shows it, for the README's picture.
# $1 is the directory of the slipway binary.
set -eu
example=$(cd "$(dirname "$0")/orders" && pwd)
app=$(mktemp -d)
trap 'rm -rf "$app"' EXIT
export PATH="$1:$PATH" SLIPWAY_LOCAL=1 SLIPWAY_LOCAL_DIR="$app/.slipway" AWS_REGION=us-east-1 TERM=xterm-256color
cd "$app"
cp "$example/app.ts" "$example"/*.json .
ln -s "$example/node_modules" .

slipway deploy --all --yes >/dev/null 2>&1
sed 's/queueName: setting("queueName")/queueName: "orders"/' "$example/app.ts" >app.ts

# CI=1 turns off the live display, which a terminal would have erased at the end.
echo '$ slipway diff'
script --quiet --return --command 'stty cols 135; CI=1 slipway diff' /dev/null </dev/null | tr -d '\r'
