#!/bin/sh
# Creates the Python environment of the emulators, pkg/emulators/.venv, and recreates it when the pinned versions change.
# With an argument it does so for the requirements.txt of that folder.
#
#   PYTHON  the Python to create it with (3.10 or newer), default python3
set -eu

here=$(cd "${1:-$(dirname "$0")}" && pwd)
venv=$here/.venv
if ! cmp -s "$here/requirements.txt" "$venv/requirements.txt"; then
	rm -rf "$venv"
	"${PYTHON:-python3}" -m venv "$venv"
	"$venv/bin/pip" install --quiet --no-compile --disable-pip-version-check -r "$here/requirements.txt"
	cp "$here/requirements.txt" "$venv/requirements.txt"
fi
