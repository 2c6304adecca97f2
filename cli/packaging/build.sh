#!/bin/sh
# Builds the packages into dist/packages, and publishes nothing. `make packages` runs it, with VERSION and TARGETS.
set -eu

rm -rf dist/share
mkdir -p dist/share/man dist/share/completions
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) go run ./cli/packaging dist/share
gzip -9n dist/share/man/*

PACKAGE_VERSION=$(sh cli/packaging/version.sh)
export PACKAGE_VERSION

# goreleaser has no flag that chooses the targets of a release.
sed "${TARGETS:+s/targets: .*/targets: [$TARGETS]/}" cli/packaging/goreleaser.yaml >dist/goreleaser.yaml
goreleaser release --snapshot --clean --config dist/goreleaser.yaml

# goreleaser leaves each program in a directory such as slipway_linux_amd64_v1.
set --
for program in dist/packages/slipway_*/slipway*; do
	set -- "$@" "$(basename "${program%/*}" | cut -d _ -f 2,3)=$program"
done
node cli/packaging/npm/pack.mjs --version "$PACKAGE_VERSION" --out dist/packages/npm --control-plane infra/cdk.out "$@"
