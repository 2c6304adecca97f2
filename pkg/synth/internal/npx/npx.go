// Package npx lets a CDK app start its locally installed programs without npm. The CDK runs `npx --no-install esbuild` once for each
// function, and npm takes far longer to start than esbuild takes to bundle.
//
// A script named npx handles a bare program name in the app's directory, and in the packages above it. It sets the PATH and the
// npm_package_ variables as npm does, because apps put them into templates. Everything else goes to the real npx.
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

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

//go:embed npx.sh
var script []byte

// Forward returns an environment whose PATH begins with the script, for an app in workDir. Call remove when the app has ended. If the
// script is of no use or can't be written, the environment is unchanged.
func Forward(workDir string, env []string) (_ []string, remove func()) {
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
	dir, err := os.MkdirTemp("", "slipway-npx-")
	if err != nil {
		return env, func() {}
	}
	remove = func() { os.RemoveAll(dir) }
	packages := "enter_package() {\ncase $1 in\n" + cases + "*) return 1 ;;\nesac\n}\n"
	err = errors.Join(os.WriteFile(filepath.Join(dir, "packages"), []byte(packages), 0o600), os.WriteFile(filepath.Join(dir, "npx"), script, 0o700))
	if err != nil || !filepath.IsAbs(dir) || strings.Contains(dir, ":") {
		return env, remove
	}
	return append(slices.Clip(env), "PATH="+dir+":"+vars["PATH"]), remove
}

// packageCases returns a branch of a shell's case statement for each package at or above dir that needs no npm.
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
			// In a workspace, npm mixes its settings with those of the root. The CDK bundles in the root, where the lock file is.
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

// packageCase returns the branch that exports the variables of a package, or "" if only npm can run its programs.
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
		branch += `[ "$2" != ` + quote(name) + " ] || return 1\n" // npx prefers the package's own program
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

// flatten adds a variable for each value in an object, as npm does.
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

// onlyForInstalls reports whether an .npmrc is missing or has only such lines. Other settings, such as node-options, reach the program.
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
