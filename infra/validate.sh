#!/bin/sh
# Validates the synthesized template that samconfig.toml names, with SAM and its cfn-lint. It needs no account or credentials.
# SAM gets its own virtual environment, because its pinned dependencies differ from those of the emulators.
set -eu

root=$(cd "$(dirname "$0")/.." && pwd)
venv=$root/.cache/sam
pinned=$root/infra/requirements.txt

if [ ! -f "$root/infra/cdk.out/SlipwayControlPlane.template.json" ]; then
	make -C "$root" synth
fi
if ! cmp -s "$pinned" "$venv/requirements.txt"; then
	rm -rf "$venv"
	"${PYTHON:-python3}" -m venv "$venv"
	"$venv/bin/pip" install --quiet --disable-pip-version-check -r "$pinned"
	cp "$pinned" "$venv/requirements.txt"
fi
cd "$root"
SAM_CLI_TELEMETRY=0 "$venv/bin/sam" validate --region us-east-1
