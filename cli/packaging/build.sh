#!/bin/sh
# Builds the packages into dist/packages, and publishes nothing. `make packages` runs it, with VERSION and TARGETS.
set -eu

rm -rf dist/share
mkdir -p dist/share/man dist/share/completions
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) go run ./cli/packaging dist/share
gzip -9n dist/share/man/*

# The version of a package must begin with a digit.
number=$(sed -n 's/^const Number = "\(.*\)"$/\1/p' internal/util/version/version.go)
case ${VERSION:-$number} in
*-dev) PACKAGE_VERSION=${VERSION:-$number}+$(git rev-parse --short=7 HEAD) ;;
[0-9]*) PACKAGE_VERSION=${VERSION:-$number} ;;
v[0-9]*) PACKAGE_VERSION=${VERSION#v} ;;
*) PACKAGE_VERSION=0.0.0-$VERSION ;;
esac
export PACKAGE_VERSION

# goreleaser has no flag that chooses the targets of a release.
sed "${TARGETS:+s/targets: .*/targets: [$TARGETS]/}" cli/packaging/goreleaser.yaml >dist/goreleaser.yaml
goreleaser release --snapshot --clean --config dist/goreleaser.yaml
