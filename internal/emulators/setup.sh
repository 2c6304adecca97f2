# shellcheck shell=sh
# The set-up that run.sh and `make demo-plane` share: it builds a control plane for this machine, and runs an emulator behind its bridge.
#
# A script sets $root to the repository, and then sources this file. It gets the temporary directory $work, which receives all programs and
# logs. However the script ends, the emulator and the bridge are stopped, and that directory is removed.

emulators=${root:?}/internal/emulators
venv=$emulators/.venv
# These directories have the npm packages of Lambda's Node.js runtime, and those of examples/orders. The latter are installed apart from
# the example's own, which `make lint` may be installing at the same time.
sdk=$root/.cache/sdk
orders=$root/.cache/orders

# With MiniStack, the bridge simulates eventual consistency, with delays that are this many times shorter than on AWS. 0 turns it off.
eventual=5

work=$(mktemp -d)
pid=
bridge=

# stop: stops the emulator and the bridge. Each of them stops the functions that it has started.
stop() {
	for p in $pid $bridge; do
		kill "$p" 2>/dev/null || true
		wait "$p" 2>/dev/null || true
	done
	pid=
	bridge=
}
# The clean-up ignores signals, so that a second Ctrl-C does not interrupt it.
trap 'trap "" INT TERM HUP PIPE; stop; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM HUP PIPE

# install_packages SOURCE DIRECTORY: installs the dependencies of SOURCE/package.json in DIRECTORY, unless they are there already.
install_packages() {
	# The file "installed" is written last, so an interrupted installation is repeated.
	wanted=$(cat "$1"/package*.json | cksum)
	[ "$(cat "$2/installed" 2>/dev/null)" != "$wanted" ] || return 0
	rm -rf "$2"
	mkdir -p "$2"
	cp "$1"/package*.json "$2/"
	(cd "$2" && npm install --loglevel=error --no-audit --no-fund --no-update-notifier --ignore-scripts --omit=dev >/dev/null)
	echo "$wanted" >"$2/installed"
}

install_node_packages() {
	install_packages "$root/examples/orders" "$orders"
	install_packages "$emulators/sdk" "$sdk"
}

build_bridge() {
	(cd "$root" && go build -ldflags=-w -o "$work/bridge" ./internal/tools/servebridge)
}

build_program() {
	(cd "$root" && go build -ldflags "-w -X github.com/slipway-cdk/slipway/cli/command.release=emulated" -o "$work/slipway" ./cli/slipway)
}

# build_plane: writes the control plane's cloud assembly to $work/plane, with functions for this machine.
build_plane() {
	(cd "$root" && go run ./internal/tools/pack -emulated -out "$work/dist" -assembly "$work/plane" -release emulated)
}

# start NAME [ARGUMENT…]: starts an emulator on $port and its bridge on $bridge_port, and stores their PIDs in $pid and $bridge. Both listen
# only on loopback. The arguments go to env(1), which starts both.
start() {
	emulator=$1
	shift
	ports=$("$venv/bin/python" -I -c '
import socket
with socket.create_server(("127.0.0.1", 0)) as a, socket.create_server(("127.0.0.1", 0)) as b:
    print(a.getsockname()[1], b.getsockname()[1])')
	port=${ports% *}
	bridge_port=${ports#* }
	case $emulator in
	ministack)
		# Its IoT and SFTP servers ignore BIND_HOST and would listen on all interfaces.
		# Waits and pauses of its Step Functions take a tenth of their time.
		env "$@" GATEWAY_PORT="$port" BIND_HOST=127.0.0.1 IOT_MTLS_ENABLED=0 SFTP_ENABLED=0 \
			LOG_LEVEL=WARNING TMPDIR="$work" SFN_WAIT_SCALE=0.1 SLIPWAY_BRIDGE="http://127.0.0.1:$bridge_port" \
			"$venv/bin/python" "$emulators/bridge/launch_ministack.py" >"$work/$emulator.log" 2>&1 &
		pid=$!
		# MiniStack runs whole control planes, so the bridge enforces IAM policies.
		set -- "$@" "$work/bridge" -guard -eventual "$eventual"
		;;
	moto)
		# Its Step Functions call Lambda where they believe moto to be: at the bridge, which passes on the rest.
		# IAM has the policies that AWS manages only when it is told so.
		# Certificates are issued at once.
		env "$@" MOTO_ACM_VALIDATION_WAIT=0 MOTO_PORT="$bridge_port" MOTO_IAM_LOAD_MANAGED_POLICIES=true \
			"$venv/bin/python" "$emulators/bridge/launch_moto.py" -H 127.0.0.1 -p "$port" >"$work/$emulator.log" 2>&1 &
		pid=$!
		# moto serves every request in a thread of its own and has no lock around its conditions: of two concurrent
		# writers under one condition both may win, and a cancelled transaction restores a table that others have
		# changed (moto/dynamodb/models: transact_write_items).
		set -- "$@" "$work/bridge" -serial
		;;
	*)
		echo "there is no emulator $emulator: ministack, moto" >&2
		exit 2
		;;
	esac
	env "$@" -listen "127.0.0.1:$bridge_port" -emulator "http://127.0.0.1:$port" >"$work/$emulator-bridge.log" 2>&1 &
	bridge=$!
}

# ready: waits until the emulator and the bridge respond, for a minute at most.
ready() {
	"$venv/bin/python" -I - "$port" "$pid" "$bridge_port" "$bridge" <<'PY'
import http.client, os, sys, time

def wait(name: str, port: str, pid: str, end: float) -> None:
    while time.monotonic() < end:
        try:
            os.kill(int(pid), 0)
            c = http.client.HTTPConnection("127.0.0.1", int(port), timeout=5)
            c.request("GET", "/")
            c.getresponse()
            return
        except ProcessLookupError:
            sys.exit(f"{name} has ended")
        except OSError:
            time.sleep(0.1)
    sys.exit(f"{name} does not respond")

end = time.monotonic() + 60
try:
    wait("the emulator", sys.argv[1], sys.argv[2], end)
    wait("the bridge", sys.argv[3], sys.argv[4], end)
except KeyboardInterrupt:
    sys.exit(1)
PY
}

# keep_logs NAME: copies the logs of an emulator and its bridge out of $work.
keep_logs() {
	mkdir -p "$emulators/logs"
	cp "$work/$1.log" "$work/$1-bridge.log" "$emulators/logs/"
	echo "the logs of $1 and its bridge are in internal/emulators/logs" >&2
}
