#!/bin/sh
# Builds the packages into dist/packages, and publishes nothing. `make packages` runs it, with VERSION and TARGETS.
set -eu

rm -rf dist/share
mkdir -p dist/share/man dist/share/completions
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) go run -tags lambda.norpc ./cli/packaging dist/share
gzip -9n dist/share/man/*

# goreleaser has no flag that chooses the targets of a release.
sed "${TARGETS:+s/targets: .*/targets: [$TARGETS]/}" cli/packaging/goreleaser.yaml >dist/goreleaser.yaml
goreleaser release --snapshot --clean --config dist/goreleaser.yaml
