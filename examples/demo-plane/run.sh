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
if ! "$python" -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null; then
	echo "The demo needs Python 3.15 or newer with its module venv, which is the package python3-venv on Debian and Ubuntu." >&2
	exit 1
fi

# The builds keep the user's other settings, because their downloads may need a proxy or a mirror.
# shellcheck disable=SC2046 # a list of names
unset $("$python" -c 'import os, re; print(*filter(re.compile(r"(AWS|SLIPWAY|CDKD?)_\w*", re.ASCII).fullmatch, os.environ))')

# shellcheck source=internal/emulators/setup.sh
. "$root/internal/emulators/setup.sh"
# An interrupted build leaves its temporary files behind, so they belong in the directory that is removed at the end.
export TMPDIR="$work"
trap 'printf "\nThe demo stops its processes, and deletes its files.\n"; exit 130' INT

# prepare RESULT COMMAND…: runs a slow step, and prints its result and duration. The command's output is shown only if it fails.
prepare() {
	result=$1
	shift
	log=$(mktemp "$work/prepare.XXXXXX")
	began=$(date +%s)
	# In the condition of an `if`, the shell would ignore the errors within a function.
	set +e
	(
		set -e
		"$@"
	) >"$log" 2>&1
	status=$?
	set -e
	[ ! -t 1 ] || printf '\r\033[K' # The compiler's progress may be on this line.
	if [ "$status" != 0 ]; then
		echo "The demo has failed to prepare $result:" >&2
		cat "$log" >&2
		exit 1
	fi
	echo "Ready after $(($(date +%s) - began)) s: $result"
}

install() {
	prepare "MiniStack, an emulator of AWS, from pip" "$emulators/python.sh"
	prepare "the CDK and the AWS SDK for JavaScript, from npm" install_node_packages
	: >"$work/installed"
}

build() {
	go -C "$root" run ./internal/tools/compile ./cli/slipway ./internal/tools/servebridge
	prepare "the command line" build_program
	prepare "the bridge, which runs Lambda functions and enforces IAM policies" build_bridge
	echo "Building the control plane's six Lambda functions."
	build_plane >/dev/null
}

echo "The demo needs no AWS account. Its first run compiles the AWS SDK, which takes a few minutes. Later runs reuse that."
echo "Meanwhile it installs an emulator of AWS with pip, and the CDK with npm."
echo
# Nothing flows through this pipe. It runs both sides at once, and Ctrl-C stops both, whereas a background job would ignore it.
{ install >&3 | build; } 3>&1
[ -f "$work/installed" ] || exit 1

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
