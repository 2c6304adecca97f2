#!/bin/sh
# `make demo-plane`: builds a control plane, starts an emulator of AWS, and plays steps.py on it.
# With --keep, the emulator then keeps running until Ctrl-C.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
keep=${1:-}

python=${PYTHON:-python3}
for program in go node npm "$python"; do
	if ! command -v "$program" >/dev/null; then
		echo "The demo needs Go, Node.js with npm, and Python. It did not find $program." >&2
		exit 1
	fi
done
if ! "$python" -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null; then
	echo "The demo needs Python 3.10 or newer with its module venv, which is the package python3-venv on Debian and Ubuntu." >&2
	exit 1
fi

# The builds keep the user's other settings, because their downloads may need a proxy or a mirror.
# shellcheck disable=SC2046 # a list of names
unset $("$python" -c 'import os, re; print(*filter(re.compile(r"(AWS|SLIPWAY|CDKD?)_\w*", re.ASCII).fullmatch, os.environ))')

# shellcheck source=pkg/emulators/setup.sh
. "$root/pkg/emulators/setup.sh"
# An interrupted build leaves its temporary files behind, so they belong in the directory that is removed at the end.
export TMPDIR="$work"
trap 'printf "\nThe demo stops its processes, and deletes its files.\n"; exit 130' INT

# prepare DESCRIPTION COMMAND…: says what a slow step is, runs it, and prints its duration. The command's output is shown only if it fails.
prepare() {
	printf '%s … ' "$1"
	shift
	began=$(date +%s)
	# In the condition of an `if`, the shell would ignore the errors within a function.
	set +e
	(
		set -e
		"$@"
	) >"$work/prepare.log" 2>&1
	status=$?
	set -e
	if [ "$status" != 0 ]; then
		echo "failed"
		cat "$work/prepare.log" >&2
		exit 1
	fi
	echo "$(($(date +%s) - began)) s"
}

echo "The demo needs no AWS account. Its first run compiles the AWS SDK and the CDK for Go, which takes several minutes. Later runs reuse that."
echo
prepare "Installing MiniStack, an emulator of AWS, with pip" "$emulators/python.sh"
prepare "Installing the CDK and the AWS SDK for JavaScript with npm" install_node_packages
prepare "Building the command line, which is the longest step of a first run" build_program
prepare "Building the control plane's six Lambda functions" build_functions
prepare "Building the CDK app in infra/, and synthesizing the control plane's template" synthesize_plane
prepare "Building the bridge, which runs Lambda functions and enforces IAM policies" build_bridge

# From here on, no process inherits the user's environment or home directory. A version manager's shim for Node.js would need both, so the
# real program comes first in the path.
path=$(dirname "$(node -p process.execPath)"):$PATH
# The tests simulate eventual consistency, but its retries would only make the demo longer.
eventual=0
start ministack -i PATH="$path" HOME="$work" TMPDIR="$work" NODE_PATH="$sdk/node_modules" AWS_EC2_METADATA_DISABLED=true
echo "Starting the emulator at http://127.0.0.1:$bridge_port"

if ! ready || ! PATH=$path "$venv/bin/python" -E -B "$here/steps.py" --endpoint "http://127.0.0.1:$bridge_port" \
	--slipway "$work/slipway" --assembly "$work/plane" --packages "$orders/node_modules" --home "$work/demo" ${keep:+--keep}; then
	keep_logs ministack
	exit 1
fi

if [ -n "$keep" ]; then
	wait "$pid" || true
	echo "The emulator has ended unexpectedly." >&2
	keep_logs ministack
	exit 1
fi
echo "To deploy your own app and open the console, run: make demo-plane KEEP=1"
