// Package npx lets a CDK app start its locally installed programs without npm. The CDK runs `npx --no-install esbuild` once for each
// function, and npm takes far longer to start than esbuild takes to bundle.
//
// The package provides a shell script that stands in for npx. The script starts the program itself if two conditions hold. The call must
// name the program without a path or version. And it must be made in the app's directory, or in an npm package that contains the app. The
// script forwards all other calls to the real npx.
//
// The script sets PATH and the npm_package_* variables as npm does, because apps put those values into templates. If the local esbuild is
// only a launcher, the script starts esbuild's native program, which saves a start of Node.js for each function.
package npx

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/bundlecache"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

//go:embed npx.sh
var script []byte

// Forward returns the environment variables for a CDK app in workDir. It writes a faster stand-in for npx, a shell script, and puts it
// first on PATH. The script is below tempDir, or in the system's temporary directory if that is empty. Call the returned cleanup function
// after the app has exited. If the script would not help or can't be written, the environment is unchanged. Unless bundles is nil,
// the script offers each call of esbuild to that cache.
func Forward(workDir, tempDir string, env []string, bundles *bundlecache.Cache) (_ []string, remove func()) {
	vars := map[string]string{}
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		vars[name] = value
	}
	userConfig := cmp.Or(vars["npm_config_userconfig"], vars["NPM_CONFIG_USERCONFIG"], filepath.Join(vars["HOME"], ".npmrc"))
	if runtime.GOOS == "windows" || vars["PATH"] == "" || !onlyForInstalls(userConfig) {
		return env, func() {}
	}
	cases := packageCases(workDir)
	if cases == "" {
		return env, func() {}
	}
	dir, err := os.MkdirTemp(tempDir, "slipway-npx-")
	if err != nil {
		return env, func() {}
	}
	remove = func() { os.RemoveAll(dir) }
	packages := "enter_package() {\ncase $1 in\n" + cases + "*) return 1 ;;\nesac\n}\n" +
		"find_esbuild() {\ncase $1 in\n" + esbuildCases(workDir) + "*) return 1 ;;\nesac\n}\n"
	err = errors.Join(os.WriteFile(filepath.Join(dir, "packages"), []byte(packages), 0o600), os.WriteFile(filepath.Join(dir, "npx"), script, 0o700))
	if err != nil || !filepath.IsAbs(dir) || strings.Contains(dir, ":") {
		return env, remove
	}
	if bundles != nil {
		stop := bundles.Serve(dir)
		remove = func() {
			stop()
			os.RemoveAll(dir)
		}
	}
	return append(slices.Clip(env), "PATH="+dir+":"+vars["PATH"]), remove
}

// packageCases generates the body of a `case` statement for the shell script that stands in for npx. It looks for npm packages in dir and
// in its parent directories. Each package whose programs can run without npm gets one branch, which matches the package's directory.
func packageCases(dir string) (cases string) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	for {
		var manifest map[string]any
		text, err := input.File(filepath.Join(dir, "package.json"), limits.Settings)
		if err == nil {
			err = json.Unmarshal(text, &manifest)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return ""
		case manifest["workspaces"] != nil:
			// This directory is the root of an npm workspace. Discard the packages that were found below it, so that the real npx handles
			// them, because npm merges their settings with the root's. This rarely costs time. The CDK runs its bundler in the root, where
			// the lock file is, and the root still gets the shortcut.
			cases = packageCase(dir, manifest)
		default:
			cases += packageCase(dir, manifest)
		}
		if dir == filepath.Dir(dir) {
			return cases
		}
		dir = filepath.Dir(dir)
	}
}

var variableName = lazy.Regexp(`^\w+$`)

// packageCase generates one branch of a `case` statement for the shell script that stands in for npx. The branch matches an npm package's
// directory, and sets the environment variables that npm would set there, such as npm_package_name. The result is "" if the package's
// programs need the real npm.
func packageCase(dir string, manifest map[string]any) string {
	if !onlyForInstalls(filepath.Join(dir, ".npmrc")) {
		return ""
	}
	vars := map[string]any{"npm_package_json": filepath.Join(dir, "package.json"), "npm_config_local_prefix": dir}
	for _, field := range []string{"name", "version", "config", "engines"} {
		if value, ok := manifest[field]; ok {
			flatten(vars, "npm_package_"+field, value)
		}
	}
	branch := quote(dir) + ")\n"
	programs, isMap := manifest["bin"].(map[string]any)
	if !isMap && manifest["bin"] != nil {
		return ""
	}
	for name := range programs {
		// If package.json lists the program under "bin", npx prefers that one to an installed program. Leave that case to the real npx.
		branch += `[ "$2" != ` + quote(name) + " ] || return 1\n"
	}
	for name, value := range vars {
		text, isText := value.(string)
		if !isText || !variableName().MatchString(name) {
			return ""
		}
		branch += fmt.Sprintf("export %s=%s\n", name, quote(text))
	}
	return branch + ";;\n"
}

// flatten adds a variable for each value in an object, and joins nested keys with "_", as npm does. For example, {"config": {"port": 80}}
// gives NAME_config_port.
func flatten(vars map[string]any, name string, value any) {
	object, isObject := value.(map[string]any)
	if !isObject {
		vars[name] = value
	}
	for key, inner := range object {
		flatten(vars, name+"_"+key, inner)
	}
}

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// installSetting matches the lines of an .npmrc that don't affect a program which is already installed.
var installSetting = lazy.Regexp(`^([#;@_]|//|$|(save|init|fetch|prefer|omit|audit)\b|(registry|always-auth|email|ca|cafile|strict-ssl|` +
	`proxy|https-proxy|noproxy|cache|prefix|fund|yes|loglevel|progress|nodedir|update-notifier|engine-strict|ignore-scripts|package-lock|` +
	`legacy-peer-deps|min-release-age)\s*=)`)

// onlyForInstalls reports whether an .npmrc file is missing, or has only settings that affect how packages are installed. Other settings,
// such as node-options, affect the program that npx runs, so the real npx is needed for them.
func onlyForInstalls(file string) bool {
	text, err := input.File(file, limits.Settings)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	for line := range strings.Lines(string(text)) {
		if !installSetting().MatchString(strings.TrimSpace(line)) {
			return false
		}
	}
	return true
}
