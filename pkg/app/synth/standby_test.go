//go:build unix

package synth

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// standbyFiles is a workspace with a Node.js app. Its stand-in for aws-cdk-lib knows whether it was loaded before the app began. If so, it
// writes a line to the named pipe "loaded", and keeps that pipe open until its process ends.
var standbyFiles = map[string]string{
	"package.json": `{}`,
	"node_modules/aws-cdk-lib/index.js": `
const fs = require("fs");
exports.early = !globalThis.appHasBegun;
exports.seen = [require("constructs"), process.env.READ_BY_LIBRARY];
console.log("the library says hello");
if (exports.early) fs.writeSync(fs.openSync("loaded", "w"), "\n");
`,
	"node_modules/constructs/index.js": `module.exports = "constructs 1";`,
	"packages/shared/index.js":         `module.exports = "shared 1";`,
	// The stand-in for tsx reads a base of tsconfig.json when it starts.
	"node_modules/tsx/index.js": `globalThis.base = require("fs").readFileSync("base.json", "utf8");`,
	"base.json":                 "base 1",
	"node_modules/ts-node/dist/bin.js": `#!/usr/bin/env node
require(require("path").resolve(process.argv[2]));`,
	".env": "FROM_FILE=file-1",
	"app.js": `
globalThis.appHasBegun = true;
const fs = require("fs"), out = process.env.CDK_OUTDIR;
fs.appendFileSync("runs", "x");
/* more */
const cdk = require("aws-cdk-lib");
const overflow = process.env.CONTEXT_OVERFLOW_LOCATION_ENV;
const context = JSON.parse(overflow ? fs.readFileSync(overflow) : process.env.CDK_CONTEXT_JSON);
const seen = ["app 1", require("shared"), context.value, process.env.FROM_FILE, globalThis.base, ...cdk.seen].join();
const start = [process.env.NODE_OPTIONS, process.execArgv, fs.fstatSync(0).isCharacterDevice()].join();
fs.mkdirSync(out, { recursive: true });
fs.writeFileSync("result", JSON.stringify({ early: cdk.early, seen, start }));
fs.writeFileSync(out + "/manifest.json", JSON.stringify({ version: "55.0.0", artifacts: {} }));
`,
}

// watchedApp is a project with standbyFiles.
type watchedApp struct {
	t      *testing.T
	dir    string
	opts   Options
	output strings.Builder
}

// appResult is what a run of the app has written.
type appResult struct {
	Early       bool
	Seen, Start string
}

func newWatchedApp(t *testing.T, command string) *watchedApp {
	sample.Slow(t) // The tests start Node.js or Python many times.
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("Node.js is not installed")
	}
	a := &watchedApp{t: t}
	a.dir, a.opts = project(t, "", standbyFiles)
	link(t, a.dir, "node_modules/shared", "../packages/shared")
	link(t, a.dir, "node_modules/.bin/ts-node", "../ts-node/dist/bin.js")
	putProgram(t, a.dir, "node_modules/ts-node/dist/bin.js", standbyFiles["node_modules/ts-node/dist/bin.js"])
	if err := syscall.Mkfifo(filepath.Join(a.dir, "loaded"), 0o600); err != nil {
		t.Fatal(err)
	}
	a.opts.App = command
	a.opts.Stderr = &a.output
	a.opts.Standby = &Standby{}
	t.Cleanup(a.opts.Standby.Close)
	return a
}

func (a *watchedApp) run(opts Options) (result appResult) {
	a.t.Helper()
	a.output.Reset()
	if _, err := Run(a.t.Context(), opts); err != nil {
		a.t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(read(a.t, a.dir, "result")), &result); err != nil {
		a.t.Fatal(err)
	}
	return result
}

// prepare starts the next process, and waits until it has loaded the library. The returned reader ends when that process has ended.
func (a *watchedApp) prepare() io.Reader {
	a.t.Helper()
	a.opts.Standby.Prepare()
	if a.opts.Standby.next == nil {
		a.t.Fatal("no process was started")
	}
	return awaitLibrary(a.t, a.dir)
}

func awaitLibrary(t *testing.T, dir string) io.Reader {
	t.Helper()
	pipe, err := os.Open(filepath.Join(dir, "loaded"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pipe.Close() })
	lines := bufio.NewReader(pipe)
	if _, err := lines.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return lines
}

// edit replaces a text in a file, or creates the file if old is empty.
func (a *watchedApp) edit(file, old, replacement string) {
	a.t.Helper()
	if old != "" {
		replacement = strings.Replace(read(a.t, a.dir, file), old, replacement, 1)
	}
	put(a.t, a.dir, file, replacement)
}

func TestAProcessThatStartedEarlyGivesTheResultOfANewOne(t *testing.T) {
	const node, tsx = "node app.js", "node --import tsx app.js"
	large := `{"context": {"value": "` + strings.Repeat("v", maxContextEnv) + `"}}`
	for name, c := range map[string]struct {
		command, settings      string
		file, old, replacement string
		early                  bool
	}{
		"an edit of the app":             {node, "", "app.js", "app 1", "app 2", true},
		"an edit of the app, with tsx":   {tsx, "", "app.js", "app 1", "app 2", true},
		"an edit of the app, in ts-node": {"npx ts-node app.js", "", "app.js", "app 1", "app 2", true},
		"an edit with a large context":   {node, large, "app.js", "app 1", "app 2", true},
		"an edit before a build step":    {"cp app.js built.js && node built.js", "", "app.js", "app 1", "app 2", true},
		"an edit before the build key":   {"built.js", `{"build": "cp app.js built.js"}`, "app.js", "app 1", "app 2", true},
		"a package of the workspace":     {node, "", "packages/shared/index.js", "1", "2", true},
		"the context":                    {node, "", "cdk.json", "", `{"context": {"value": "new"}}`, false},
		"a large context":                {node, large, "cdk.json", "vvv", "new", false},
		"a result of a lookup":           {node, "", contextFile, "", `{"value": "new"}`, false},
		"the output directory":           {node, "", "cdk.json", "", `{"output": "elsewhere"}`, false},
		"a file of the library":          {node, "", "node_modules/constructs/index.js", "1", "2", false},
		"a manifest of the library":      {node, "", "node_modules/constructs/package.json", "", `{}`, false},
		"a new package":                  {node, "", "node_modules/new/index.js", "", "", false},
		"package.json":                   {node, "", "package.json", "{}", `{"version": "2.0.0"}`, false},
		"a new tsconfig.json":            {tsx, "", "tsconfig.json", "", "{}", false},
		"a base of tsconfig.json":        {tsx, "", "base.json", "1", "2", false},
		"the file of --env-file":         {"node --env-file=.env app.js", "", ".env", "1", "2", false},
		"alwaysUseNpx":                   {node, "", "cdk.json", "", `{"context": {"slipway": {"alwaysUseNpx": true}}}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newWatchedApp(t, c.command)
			a.opts.Env = append(a.opts.Env, "NODE_OPTIONS=--no-warnings")
			if c.settings != "" {
				a.edit("cdk.json", "", c.settings)
			}
			a.run(a.opts)
			a.prepare()
			if runs := read(t, a.dir, "runs"); runs != "x" {
				t.Errorf("the app has run %d times before the edit, want once", len(runs))
			}
			a.edit(c.file, c.old, c.replacement)
			got := a.run(a.opts)
			if output := a.output.String(); output != "the library says hello\n" {
				t.Errorf("the output is %q, want that of one process", output)
			}
			a.opts.Standby = nil
			want := a.run(a.opts)
			want.Early = c.early
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the result differs from that of a new process (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAProcessWithAnotherEnvironmentOrCommandIsNotUsed(t *testing.T) {
	a := newWatchedApp(t, "node app.js")
	a.run(a.opts)
	for name, change := range map[string]func(){
		"a variable":  func() { a.opts.Env = append(a.opts.Env, "FROM_FILE=new") },
		"the account": func() { a.opts.Account = "111122223333" },
		"the command": func() { a.opts.App += " more" },
	} {
		alive := a.prepare()
		change()
		if a.run(a.opts).Early {
			t.Errorf("the process was used after a change of %s", name)
		}
		if _, err := io.ReadAll(alive); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnAppThatChangesWhatTheLibraryHasReadRunsAgain(t *testing.T) {
	a := newWatchedApp(t, "node app.js")
	a.run(a.opts)
	a.prepare()
	a.edit("app.js", "/* more */", `process.env.READ_BY_LIBRARY = "set by the app";`)
	if got := a.run(a.opts); got.Early || !strings.Contains(got.Seen, "set by the app") {
		t.Errorf("the result is %+v, want that of a new process", got)
	}
	a.opts.Standby.Prepare()
	if a.opts.Standby.next != nil {
		t.Error("another process was started early")
	}
}

func TestNoProcessStartsEarlyIfItMightNotStop(t *testing.T) {
	for name, c := range map[string]struct{ command, file, content string }{
		"an unknown command":          {"true; node app.js", "other", ""},
		"a node that drops options":   {"bin/node app.js", "other", ""},
		"settings since the last run": {"npx ts-node app.js", ".npmrc", "node-options=--no-warnings"},
		"alwaysUseNpx":                {"node app.js", "cdk.json", `{"context": {"slipway": {"alwaysUseNpx": true}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			a := newWatchedApp(t, c.command)
			putProgram(t, a.dir, "bin/node", "#!/bin/sh\nNODE_OPTIONS= exec node \"$@\"")
			a.run(a.opts)
			a.edit(c.file, "", c.content)
			a.opts.Standby.Prepare()
			if a.opts.Standby.next != nil {
				t.Error("a process was started early")
			}
		})
	}
}

func TestALinkedDependencyOfTheLibraryIsNotLoadedEarly(t *testing.T) {
	a := newWatchedApp(t, "node app.js")
	a.edit("node_modules/constructs/index.js", "", `module.exports = require("shared");`)
	a.edit("packages/shared/index.js", "", `if (!globalThis.appHasBegun) require("fs").appendFileSync("runs", "early");`)
	a.run(a.opts)
	a.opts.Standby.Prepare()
	a.run(a.opts)
	if runs := read(t, a.dir, "runs"); runs != "xx" {
		t.Errorf("the runs are %q, want two, and no early code", runs)
	}
}

func TestAFailureIsReportedOnceAndTheNextProcessStartsEarlyAgain(t *testing.T) {
	for _, c := range []struct{ command, failure, runs string }{
		{"node app.js", `throw new Error("broken");`, "xx"},
		{"node --check app.js && node app.js", "broken {", "x"},
	} {
		a := newWatchedApp(t, c.command)
		a.run(a.opts)
		a.prepare()
		a.edit("app.js", "/* more */", c.failure)
		_, err := Run(t.Context(), a.opts)
		wantError(t, err, "the app failed: exit status 1", "broken", c.command)
		if runs := read(t, a.dir, "runs"); runs != c.runs {
			t.Errorf("%s: the runs are %q, want %q", c.command, runs, c.runs)
		}
		a.prepare()
		a.edit("app.js", c.failure, "")
		if !a.run(a.opts).Early {
			t.Errorf("%s: the process after the failure was not used", c.command)
		}
	}
}

// cancelOn cancels a context when the app prints "running".
type cancelOn context.CancelFunc

func (cancel cancelOn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "running") {
		cancel()
	}
	return len(p), nil
}

func TestAResumedProcessIsStoppedWithItsContext(t *testing.T) {
	a := newWatchedApp(t, "node app.js")
	a.run(a.opts)
	alive := a.prepare()
	a.edit("app.js", "/* more */", `console.log("running"); setInterval(() => {}, 1000);`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	a.opts.Stderr = cancelOn(cancel)
	_, err := Run(ctx, a.opts)
	wantError(t, err, "the app was stopped")
	if _, err := io.ReadAll(alive); err != nil {
		t.Fatal(err)
	}
}

func TestTheProcessEndsWhenSlipwayIsKilled(t *testing.T) {
	t.Run("Node.js", func(t *testing.T) { killWhileWaiting(t, "node app.js", newWatchedApp) })
	t.Run("Python", func(t *testing.T) { killWhileWaiting(t, pythonCommand, newPythonApp) })
}

func killWhileWaiting(t *testing.T, command string, newApp func(*testing.T, string) *watchedApp) {
	const projectVariable = "SLIPWAY_TEST_STANDBY_PROJECT"
	if dir := os.Getenv(projectVariable); dir != "" {
		opts := Options{App: command, WorkDir: dir, Standby: &Standby{}}
		if _, err := Run(t.Context(), opts); err != nil {
			t.Fatal(err)
		}
		opts.Standby.Prepare()
		_, _ = io.ReadAll(os.Stdin) // The test kills this process meanwhile.
		return
	}
	a := newApp(t, command)
	temp := t.TempDir()
	slipway := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	slipway.Env = []string{"PATH=" + os.Getenv("PATH"), projectVariable + "=" + a.dir, "TMPDIR=" + temp}
	if _, err := slipway.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := slipway.Start(); err != nil {
		t.Fatal(err)
	}
	alive := awaitLibrary(t, a.dir)
	if err := slipway.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = slipway.Wait() // The error only reports the kill.
	if _, err := io.ReadAll(alive); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(temp); len(left) > 0 || read(t, a.dir, "runs") != "x" {
		t.Errorf("the files %v are left and the runs are %q, want no files and one run", left, read(t, a.dir, "runs"))
	}
}
