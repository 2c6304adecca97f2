#!/bin/sh
# Runs the suites that need AWS against its emulators, one after the other, in a Python environment of their
# own. It needs neither Docker nor an AWS account, and no network once that environment exists.
#
#   internal/emulators/run.sh [emulator …]      default: ministack moto
#
#   PYTHON       the Python to make the environment with: see python.sh
#   PACKAGES     the packages to test, default all that have suites for emulators
#   CDKD         cdkd's program, for the interoperability tests; without it they are skipped
#   GO_TEST_ARGS more arguments for go test, for example -v or -race
#
# A request that violates its API model, or that AWS is recorded to reject, fails the run: see bridge/constraints.py.
# What each emulator cannot do is probed by the suites and printed as a table at the end.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
packages=${PACKAGES:-"./pkg/store/objectstore/s3store/... ./pkg/app/lookup/cloud ./pkg/controlplane/upload ./pkg/store/runlog/objects ./examples/guestbook ./pkg/setup/bootstrap ./pkg/setup/onboarding ./pkg/store/runlog/dynamo/... ./pkg/controlplane/... ./pkg/providers/conformance ./pkg/providers/custom ./pkg/providers/oracle ./pkg/aws/macro ./internal/emulators/leastprivilege ./internal/emulators/interop ./internal/emulators/endtoend"}
[ $# -gt 0 ] || set -- ministack moto
[ -z "${CDKD:-}" ] || CDKD=$(cd "$(dirname "$CDKD")" && pwd)/$(basename "$CDKD")

# shellcheck source=internal/emulators/setup.sh
. "$here/setup.sh"

"$here/python.sh"
build_bridge

# Build what the end-to-end suite needs: the control plane's assembly with functions for the local machine, the example apps,
# and the command line.
case $packages in
*endtoend*)
	install_node_packages
	# The handlers of CDK's custom resources find the SDK in Lambda's Node.js.
	export NODE_PATH="$sdk/node_modules"
	build_program
	build_plane
	(cd "$root" && go build -ldflags=-w -o "$work/" ./examples/guestbook ./examples/customs)
	;;
*interop*) (cd "$root" && go build -ldflags=-w -o "$work/slipway" ./cli/slipway) ;;
esac

failed=
for name in "$@"; do
	echo "== $name"
	serial=
	if [ "$name" = moto ]; then
		serial=1
		printf '%s\tAWS: concurrent requests are isolated\tno: they are sent one at a time\t-\n' "$name" >>"$work/report"
	fi
	export SLIPWAY_TEST_VIOLATIONS="$work/$name.violations"
	start "$name"
	if ready && SLIPWAY_TEST_ENDPOINT=http://127.0.0.1:$port "$venv/bin/python" "$here/bridge/constraints_test.py" -q && (
		cd "$root"
		# shellcheck disable=SC2086 # lists of words
		SLIPWAY_TEST_ENDPOINT=http://127.0.0.1:$port SLIPWAY_TEST_EMULATOR=$name SLIPWAY_TEST_REPORT=$work/report \
			SLIPWAY_TEST_SERIAL=$serial SLIPWAY_TEST_BRIDGE=http://127.0.0.1:$bridge_port \
			SLIPWAY_TEST_PLANE=$work/plane SLIPWAY_TEST_GUESTBOOK=$work/guestbook SLIPWAY_TEST_CUSTOMS=$work/customs SLIPWAY_TEST_COSTS=$work/costs \
			SLIPWAY_TEST_ORDERS=$orders \
			SLIPWAY_TEST_PROGRAM=$work/slipway SLIPWAY_TEST_CALLS=$work/calls AWS_EC2_METADATA_DISABLED=true go test -count=1 -timeout 60m -vet=off -tags emulators,lambda.norpc ${GO_TEST_ARGS:-} $packages
	) && [ ! -s "$SLIPWAY_TEST_VIOLATIONS" ]; then
		stop
	else
		stop
		failed="$failed $name"
		if [ -s "$SLIPWAY_TEST_VIOLATIONS" ]; then
			echo "these requests to $name violate the API models or are recorded as rejected; docs/maintainers/testing.md#api-constraints says what to do:" >&2
			sort -u "$SLIPWAY_TEST_VIOLATIONS" >&2
		fi
		keep_logs "$name"
	fi
done

if [ -s "$work/report" ]; then
	echo
	"$venv/bin/python" - "$work/report" <<'PY'
import sys

rows = sorted({tuple(line.rstrip("\n").split("\t")) for line in open(sys.argv[1], encoding="utf-8")}, key=lambda r: (r[1], r[0]))
rows.insert(0, ("emulator", "what AWS does", "can it?", "cases left out"))
widths = [max(len(r[i]) for r in rows) for i in range(3)]
for r in rows:
    print("  ".join(c.ljust(w) for c, w in zip(r, widths)) + "  " + r[3])
PY
fi

if [ -s "$work/costs" ]; then
	printf '\nwhat a deploy uses:\n'
	cat "$work/costs"
	echo
fi

if [ -s "$work/calls/calls.jsonl" ]; then
	mkdir -p "$here/logs"
	cp "$work/calls/calls.jsonl" "$work/calls/unused" "$here/logs/"
	printf '\nwhat the functions have called is in internal/emulators/logs/calls.jsonl; what they may do and have not done:\n'
	cat "$work/calls/unused"
fi

if [ -n "$failed" ]; then
	echo "failed on:$failed" >&2
	exit 1
fi
