package npx

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// npmArchitectures maps Go's names of architectures to those in the names of esbuild's packages.
var npmArchitectures = map[string]string{"amd64": "x64", "arm64": "arm64"}

// maxLauncherBytes is far more than the size of esbuild's launcher, and far less than that of its native program.
const maxLauncherBytes = 256 * 1024

// esbuildCases generates the body of a `case` statement for the shell script that stands in for npx. It looks for esbuild in the
// node_modules of dir and of its parent directories. Each one that is only a launcher gets a branch, which matches its path in
// node_modules/.bin and sets the variables "launcher" and "native".
func esbuildCases(dir string) (cases string) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	for {
		link := filepath.Join(dir, "node_modules", ".bin", "esbuild")
		if launcher, native := nativeEsbuild(link); native != "" {
			cases += fmt.Sprintf("%s) launcher=%s native=%s ;;\n", quote(link), quote(launcher), quote(native))
		}
		if dir == filepath.Dir(dir) {
			return cases
		}
		dir = filepath.Dir(dir)
	}
}

// nativeEsbuild returns the launcher that link points to, and the native program that this launcher would start. Both are "" in any doubt.
//
// The npm package esbuild ships bin/esbuild as a Node.js script, which finds the native program in a package for the platform. The
// package's install script replaces the launcher with that program, but many projects don't run install scripts.
func nativeEsbuild(link string) (launcher, native string) {
	launcher, err := filepath.EvalSymlinks(link)
	if err != nil {
		return "", ""
	}
	dir := filepath.Dir(filepath.Dir(launcher))
	version := versionOf(dir, "esbuild")
	if version == "" || launcher != filepath.Join(dir, "bin", "esbuild") || !isLauncher(launcher) {
		return "", ""
	}
	name := "@esbuild/" + runtime.GOOS + "-" + npmArchitectures[runtime.GOARCH]
	// As in Node.js, the nearest package of that name counts.
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		platform := filepath.Join(dir, "node_modules", name)
		if _, err := os.Lstat(platform); err != nil {
			continue
		}
		if versionOf(platform, name) != version {
			break
		}
		return launcher, filepath.Join(platform, "bin", "esbuild")
	}
	return "", ""
}

// isLauncher reports whether a file is the script that esbuild ships. With ESBUILD_BINARY_PATH, the install script writes another script,
// which starts the program that the variable named then.
func isLauncher(file string) bool {
	info, err := os.Stat(file)
	if err != nil || info.Size() > maxLauncherBytes {
		return false
	}
	text, err := input.File(file, limits.Settings)
	return err == nil && bytes.HasPrefix(text, []byte("#!/usr/bin/env node\n")) && bytes.Contains(text, []byte("= generateBinPath();"))
}

// versionOf returns the version of the npm package in dir, or "" if dir does not have a package of that name.
func versionOf(dir, name string) string {
	var manifest struct{ Name, Version string }
	text, err := input.File(filepath.Join(dir, "package.json"), limits.Settings)
	if err != nil || json.Unmarshal(text, &manifest) != nil || manifest.Name != name {
		return ""
	}
	return manifest.Version
}
