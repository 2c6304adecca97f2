//go:build unix

package synth

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// putProgram writes an executable file.
func putProgram(t *testing.T, dir, name, content string) {
	t.Helper()
	put(t, dir, name, content)
	if err := os.Chmod(filepath.Join(dir, name), 0o755); err != nil {
		t.Fatal(err)
	}
}

func link(t *testing.T, dir, name, target string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
		t.Fatal(err)
	}
}

func TestEsbuildStartsWithoutItsLauncherOnlyWithoutDoubt(t *testing.T) {
	const (
		launcher = "node_modules/esbuild/bin/esbuild"
		bundle   = "npx --no-install esbuild 'a  b'"
	)
	name := "@esbuild/" + runtime.GOOS + "-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	platform := "node_modules/" + name
	otherVersion := `{"name": "` + name + `", "version": "0.27.0"}`
	for name, c := range map[string]struct{ command, file, content, want string }{
		"the same version":         {command: bundle, want: "native a  b"},
		"ESBUILD_BINARY_PATH":      {command: "ESBUILD_BINARY_PATH=/other " + bundle, want: "launcher"},
		"another version":          {bundle, platform + "/package.json", otherVersion, "launcher"},
		"a nearer other version":   {bundle, "node_modules/esbuild/" + platform + "/package.json", otherVersion, "launcher"},
		"another package":          {bundle, "node_modules/esbuild/package.json", `{"name": "esbuild-wasm", "version": "0.28.2"}`, "launcher"},
		"a script that is unknown": {bundle, launcher, "#!/usr/bin/env node\nexecFileSync('/other')", "launcher"},
		"an installed program":     {bundle, launcher, "#!/bin/sh\necho installed", "installed"},
		"a missing program":        {command: "rm " + platform + "/bin/esbuild; " + bundle, want: "launcher"},
		"an install by the app":    {command: "touch -t 203712310000 " + launcher + "; " + bundle, want: "launcher"},
		"turned off":               {bundle, "cdk.json", `{"context": {"slipway": {"alwaysUseNpx": true}}}`, "npm"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, opts := project(t, c.command+" > ran"+assemblyScript, map[string]string{
				"package.json":                      `{}`,
				"node_modules/esbuild/package.json": `{"name": "esbuild", "version": "0.28.2"}`,
				platform + "/package.json":          strings.Replace(otherVersion, "0.27.0", "0.28.2", 1),
			})
			putProgram(t, dir, launcher, "#!/usr/bin/env node\nvar { binPath, isWASM } = generateBinPath();")
			putProgram(t, dir, platform+"/bin/esbuild", "#!/bin/sh\necho native \"$@\"")
			putProgram(t, dir, "bin/node", "#!/bin/sh\necho launcher")
			putProgram(t, dir, "bin/npx", "#!/bin/sh\necho npm")
			link(t, dir, "node_modules/.bin/esbuild", "../esbuild/bin/esbuild")
			if c.file != "" {
				put(t, dir, c.file, c.content)
			}
			opts.Env = []string{"PATH=" + dir + "/bin:" + os.Getenv("PATH")}
			if _, err := Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}
			if got := read(t, dir, "ran"); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
