#!/bin/sh
# Prints the version of the packages, which must begin with a digit. VERSION replaces the version number of the source.
set -eu

number=$(sed -n 's/^const Number = "\(.*\)".*/\1/p' pkg/lib/version/version.go)
case ${VERSION:-$number} in
*-dev) echo "${VERSION:-$number}+$(git rev-parse --short=7 HEAD)" ;;
[0-9]*) echo "${VERSION:-$number}" ;;
v[0-9]*) echo "${VERSION#v}" ;;
*) echo "0.0.0-$VERSION" ;;
esac
