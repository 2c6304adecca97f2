#!/bin/sh
# Makes internal/emulators/.venv a link to the Python environment of the emulators. With an argument it does so for the requirements.txt of
# that folder. All clones share the environments, which are in the user's cache: one for each Python and set of pinned versions.
#
#   PYTHON  the Python to create it with (3.15 or newer), default python3
set -eu

here=$(cd "${1:-$(dirname "$0")}" && pwd)
python=${PYTHON:-python3}
if ! "$python" -c 'import sys; sys.exit(sys.version_info < (3, 15))'; then
	echo "This needs Python 3.15 or newer. Name one with PYTHON=PROGRAM." >&2
	exit 1
fi
key=$("$python" -c 'import hashlib, sys; print(hashlib.sha256((sys.base_prefix + sys.version + sys.stdin.read()).encode()).hexdigest()[:16])' <"$here/requirements.txt")
venv=${XDG_CACHE_HOME:-$HOME/.cache}/slipway-development/python/$key

# The copy of requirements.txt shows that the installation has finished.
if [ ! -f "$venv/requirements.txt" ]; then
	rm -rf "$venv"
	"$python" -m venv "$venv"
	# Few of the modules are ever imported, and Python compiles those by itself.
	"$venv/bin/pip" install --no-compile --quiet --disable-pip-version-check -r "$here/requirements.txt"
	cp "$here/requirements.txt" "$venv/requirements.txt"
fi
if [ "$(readlink "$here/.venv")" != "$venv" ]; then
	rm -rf "$here/.venv"
	ln -s "$venv" "$here/.venv"
fi
