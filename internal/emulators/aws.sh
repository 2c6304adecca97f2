#!/bin/sh
# Runs the suites on AWS Emulator, whose program is the first argument. docs/maintainers/testing.md describes them.
# SUITES chooses among conformance, oracle and program. ONLY is a regular expression for the names of the cases or tests.
set -eu

[ -x "${1:-}" ] || { echo "AWS_EMULATOR=FILE must name the program of AWS Emulator" >&2; exit 2; }
program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
reports=$root/.cache/test-aws-emulator
suites=${SUITES:-conformance oracle program}

# shellcheck source=internal/emulators/setup.sh
. "$here/setup.sh"

# The tests run without a network where Linux allows that, because some resources make the emulator call the addresses that they name.
isolated() {
	if unshare --map-root-user --net ip link set lo up 2>/dev/null; then
		unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
	else
		"$@"
	fi
}

mkdir -p "$reports"
failed=0
for suite in $suites; do
	case $suite in
	program)
		build_program
		build_plane
		package=internal/emulators/awssuite
		set -- -test.v -test.parallel 4 -test.run "${ONLY:-.}"
		;;
	*)
		package=pkg/providers/$suite
		set -- -test.run '^TestOnAnAccount$' -aws.dir "$reports" -aws.only "${ONLY:-}"
		;;
	esac

	cd "$root/$package"
	go test -c -tags emulators,lambda.norpc -vet=off -o "$work/suite.test"
	isolated env SLIPWAY_TEST_AWS_EMULATOR="$program" SLIPWAY_TEST_BUILT="$work" "$work/suite.test" "$@" || failed=1
done
exit $failed
