#!/bin/sh
# publish.sh DIR VERSION: publishes the packages that pack.mjs has written to DIR, which must have that version.
# The launcher comes last, so that nobody installs it without its program. After a failure, a second run publishes the rest.
set -eu
cd "$1"
version=$2
case $version in
*-*) tag=next ;;
*) tag=latest ;;
esac

set -- ./cli-*-"$version.tgz" "./control-plane-$version.tgz" "./for-registry/slipway-$version.tgz"
for tarball; do
	if [ ! -f "$tarball" ]; then
		echo "Nothing was published, because $tarball is missing. The tag must name the version of the source." >&2
		exit 1
	fi
done
for tarball; do
	name=$(tar -xzOf "$tarball" package/package.json | node -p 'JSON.parse(fs.readFileSync(0)).name')
	if [ "$(npm view "$name@$version" version 2>/dev/null)" = "$version" ]; then
		echo "$name@$version is already published."
	else
		npm publish "$tarball" --access public --tag "$tag"
	fi
done
