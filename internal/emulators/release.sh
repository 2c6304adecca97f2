#!/bin/sh
# release.sh COMMIT DIRECTORY builds an earlier release for the emulator: DIRECTORY/slipway and its control plane in DIRECTORY/plane.
# It uses today's dependencies and today's packer, so that the AWS SDK is not compiled again.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
out=$2
rm -rf "$out"
mkdir -p "$out/source"
git -C "$root" archive "$1" | tar -x -C "$out/source"
go -C "$root" build -o "$out/pack" ./internal/tools/pack
cd "$out/source"
cp "$root/go.mod" "$root/go.sum" .
GOFLAGS="$(go env GOFLAGS) -mod=mod -buildvcs=false"
export GOFLAGS
"$out/pack" -emulated -out "$out/dist"
go build -o "$out/slipway" ./cli/slipway
go build -o "$out/infra" ./infra
cd infra
CDK_OUTDIR=$out/plane CDK_CONTEXT_JSON="{\"dist\":\"$out/dist\"}" "$out/infra"
rm -rf "$out/source"
