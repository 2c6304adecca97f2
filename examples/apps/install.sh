#!/bin/sh
# Installs what the apps need beside them, lints them and checks their types.
set -eu
cd "$(dirname "$0")"

if ! cmp -s package-lock.json node_modules/installed.json; then
	npm ci --silent --no-audit --no-fund --ignore-scripts
	cp package-lock.json node_modules/installed.json
fi
# The CDK CLI brings templates of Go files, which ./... must not find.
echo 'module node_modules' >node_modules/go.mod
../../internal/emulators/python.sh .

npx tsc
npx biome check --indent-style=space --line-width=130 ./*.js ./*/*.ts ./*/*.js
.venv/bin/ruff check --no-cache ./*.py ./*/*.py
.venv/bin/mypy --strict --cache-dir .venv/mypy ./*.py ./*/*.py
