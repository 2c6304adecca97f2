#!/bin/sh
# Slipway puts this npx first in the PATH of a CDK app. It starts a locally installed program without starting npm.
own=${0%/*}

# esbuild_is_unchanged fails if esbuild was installed again after Slipway compared the versions of its launcher and its native program.
# shellcheck disable=SC2154,SC3013 # find_esbuild sets the variables. Every sh has -ef and -nt, and POSIX has had them since 2024.
esbuild_is_unchanged() {
	[ -x "$native" ] && [ "$found/esbuild" -ef "$launcher" ] && ! [ "$launcher" -nt "$0" ] && ! [ "$native" -nt "$0" ]
}

# request sends a word to Slipway, and sets "response". That is empty if Slipway has ended: the pipes are opened in a way that never blocks.
request() {
	response=
	# shellcheck disable=SC2094 # A pipe that is open for writing can be opened for reading at once.
	exec 8<>"$own/responses" 9<"$own/responses" 8>&-
	echo "$1" 1<>"$own/requests" && read -r response <&9
	exec 9<&-
}

# bundle runs a program of esbuild and exits. Under watch, Slipway may write the bundle instead. Package bundlecache describes the files.
bundle() {
	[ -p "$own/requests" ] || exec "$@"
	set -C
	printf '%s\000' "$here" "$NODE_PATH" "$@" 2>/dev/null >"$own/call" || exec "$@"
	request restore
	case $response in
	restored) ;;
	missing) "$@" "--metafile=$own/metafile" && request store ;;
	*) "$@" ;;
	esac
	status=$?
	rm -f "$own/call"
	exit "$status"
}

# forward replaces this process with the program, or returns if the real npx has to decide.
forward() {
	if [ "$1" = --no-install ]; then shift; fi
	case $1 in '' | [-.]* | *[!A-Za-z0-9._-]*) return ;; esac
	[ -z "$npm_config_node_options$NPM_CONFIG_NODE_OPTIONS$npm_config_script_shell$NPM_CONFIG_SCRIPT_SHELL" ] || return
	[ -z "$npm_config_workspace$npm_config_workspaces$npm_config_package$npm_config_call" ] || return
	here=$(pwd -P)
	dir=$here
	bins=
	found=
	while :; do
		bins=$bins$dir/node_modules/.bin:
		if [ -z "$found" ] && [ -f "$dir/node_modules/.bin/$1" ]; then found=$dir/node_modules/.bin; fi
		[ -n "$dir" ] || break
		dir=${dir%/*}
	done
	[ -n "$found" ] && [ -x "$found/$1" ] || return
	# shellcheck disable=SC3013 # Every sh has -nt, and POSIX has had it since 2024.
	if [ package.json -nt "$0" ]; then return; fi
	# shellcheck source=/dev/null
	. "$own/packages"
	enter_package "$here" "$1" || return
	export PATH="$found:$bins$PATH" INIT_CWD="$here" npm_command=exec npm_lifecycle_event=npx
	if [ "$1" = esbuild ] && [ -z "$ESBUILD_BINARY_PATH" ]; then
		shift
		if find_esbuild "$found/esbuild" && esbuild_is_unchanged; then bundle "$native" "$@"; fi
		bundle "$found/esbuild" "$@"
	fi
	exec "$@"
}
forward "$@"

others=:$PATH:
while :; do
	case $others in
	*":$own:"*) others=${others%%":$own:"*}:${others#*":$own:"} ;;
	*) break ;;
	esac
done
others=${others#:}
others=${others%:}
real=$(
	PATH=$others
	command -v npx
) || {
	echo 'npx: command not found' >&2
	exit 127
}
# The npx of a version manager may search the PATH again. This script must not be found a third time.
if [ -n "$SLIPWAY_IN_NPX" ]; then PATH=$others; fi
export SLIPWAY_IN_NPX=1
exec "$real" "$@"
