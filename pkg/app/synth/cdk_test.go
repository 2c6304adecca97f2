//go:build unix

package synth

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// probe is a module that says whether its process had loaded the library before the app.
const probe = `
const script = Object.values(require.cache).find((module) => module.filename.endsWith("/standby.cjs"));
if (script?.children.length > 0) console.log("the library was loaded early");
`

// TestTheShortcutsChangeNoTemplateOrAsset installs the CDK from the npm registry. `make test-synthesis` runs it.
func TestTheShortcutsChangeNoTemplateOrAsset(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NPM") == "" {
		t.Skip("make test-synthesis runs this test")
	}
	examples := filepath.Join(testfiles.Root(t), "examples")
	dir := t.TempDir()
	for _, file := range []string{"package.json", "package-lock.json", "tsconfig.json", "cdk.json"} {
		put(t, dir, file, read(t, examples, "orders", file))
	}
	put(t, dir, "probe.cjs", probe)
	put(t, dir, contextFile, `{"stack": "Functions"}`)
	// ts-node needs the JavaScript API of TypeScript 5.
	runIn(t, dir, os.Environ(), "npm install --ignore-scripts --no-audit --no-fund --save-dev ts-node@10.9.2 typescript@5.9.3")
	env := offlineEnv(t)
	for _, c := range []struct {
		app           string
		installScript bool
	}{{"orders", false}, {"functions", false}, {"functions", true}} {
		if c.installScript {
			runIn(t, dir, env, "npm rebuild esbuild --ignore-scripts=false")
		}
		if isScript := strings.HasPrefix(read(t, dir, "node_modules/.bin/esbuild"), "#!"); isScript == c.installScript {
			t.Fatalf("esbuild is a script: %v, want %v", isScript, !c.installScript)
		}
		put(t, dir, "app.ts", `import "./probe.cjs";`+"\n"+read(t, examples, c.app, "app.ts"))
		runIn(t, dir, env, "npx esbuild app.ts --format=cjs --outfile=plain.js && npx esbuild app.ts --format=esm --outfile=plain.mjs")
		commands := []string{"npx tsx app.ts", "npx ts-node --prefer-ts-exts app.ts", "node plain.js"}
		if c.app == "orders" {
			commands = append(commands, "node --import tsx app.ts", "npx tsc && npx tsx app.ts")
		} else if !c.installScript {
			commands = append(commands, "node plain.mjs")
		}
		for _, command := range commands {
			t.Run(fmt.Sprintf("%s with %s, install script %v", c.app, command, c.installScript), func(t *testing.T) {
				compareWithCDK(t, Options{App: command, WorkDir: dir, Env: env})
			})
		}
	}
}

// TestTheShortcutsChangeNoTemplateOrAssetOrFinding runs the CDK's validator, which the other comparisons turn off.
func TestTheShortcutsChangeNoTemplateOrAssetOrFinding(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NPM") == "" {
		t.Skip("make test-synthesis runs this test")
	}
	examples := filepath.Join(testfiles.Root(t), "examples")
	for command, files := range map[string]map[string]string{
		"npx tsc && npx tsx app.ts": {"app.ts": `import "./probe.cjs"; import * as cdk from "aws-cdk-lib";
new cdk.aws_sqs.CfnQueue(new cdk.Stack(new cdk.App(), "Invalid"), "Jobs", { delaySeconds: 9999, fifoQueue: true, queueName: "jobs" });`},
		".venv/bin/python app.py": {"app.py": fmt.Sprintf(pythonProbe, `import aws_cdk as cdk
app = cdk.App()
cdk.aws_sqs.CfnQueue(cdk.Stack(app, "Invalid"), "Jobs", delay_seconds=9999, fifo_queue=True, queue_name="jobs")
app.synth()`)},
	} {
		t.Run(command, func(t *testing.T) {
			dir := testfiles.Dir(t, files)
			link(t, dir, ".venv", filepath.Join(examples, "functions", ".venv"))
			link(t, dir, "node_modules", filepath.Join(examples, "orders", "node_modules"))
			put(t, dir, "package.json", "{}")
			put(t, dir, "tsconfig.json", read(t, examples, "orders", "tsconfig.json"))
			put(t, dir, "probe.cjs", probe)
			// This script is an option of the user. It says when the validator is tuned.
			put(t, dir, "flags.cjs", `const v8 = require("v8"), set = v8.setFlagsFromString;
v8.setFlagsFromString = (flag) => (require("fs").writeFileSync("tuned", flag), set(flag));`)
			// The findings have stack traces. Unlike Slipway, cdk does not add Python's by itself.
			opts := Options{App: command, WorkDir: dir, Env: append(offlineEnv(t), "CDK_VALIDATION=true", "JSII_HOST_STACK_TRACES=1")}
			opts.Context = map[string]any{"@aws-cdk/core:failSynthOnValidationErrors": false}

			want := compareWithCDK(t, opts)
			out := filepath.Join(dir, DefaultOutput)
			if findings := want[filepath.Join(out, validationReport)]; !strings.Contains(findings, "9999") {
				t.Errorf("the validator has not found the delay: %s", findings)
			}

			opts.Env = append(opts.Env, "NODE_OPTIONS=--require "+filepath.Join(dir, "flags.cjs"))
			if _, err := Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, takeAssembly(t, out)); diff != "" {
				t.Errorf("without a watch, the assembly differs from that of cdk synth (-cdk +slipway):\n%s", diff)
			}
			if fingerprint(filepath.Join(dir, "tuned")) == nil {
				t.Error("validator.cjs does not know this version of Node.js or of the validator")
			}
		})
	}
}

// offlineEnv returns an environment in which the CDK CLI and npm send no requests. It keeps the user's cache of jsii, which is slow to fill.
func offlineEnv(t *testing.T) []string {
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	return []string{
		"JSII_RUNTIME_PACKAGE_CACHE_ROOT=" + filepath.Join(cache, "aws", "jsii", "package-cache"),
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "AWS_REGION=eu-west-1", "AWS_EC2_METADATA_DISABLED=true", "CDK_VALIDATION=false",
		"CDK_DISABLE_CLI_TELEMETRY=true", "CDK_DISABLE_VERSION_CHECK=true", "npm_config_offline=true", "npm_config_update_notifier=false",
	}
}

// compareWithCDK synthesizes an app with the CDK CLI, in a new process, and in a process that has started early. It returns the first.
func compareWithCDK(t *testing.T, opts Options) map[string]string {
	var output strings.Builder
	opts.Stderr = &output
	opts.Standby = &Standby{}
	defer opts.Standby.Close()
	for i := range 8 {
		put(t, opts.WorkDir, fmt.Sprintf("handlers/%d.ts", i), fmt.Sprintf("export const handler = async (): Promise<number> => %d;", i))
	}
	out := filepath.Join(opts.WorkDir, DefaultOutput)
	want := assemblyOfCDK(t, opts)
	for _, early := range []bool{false, true} {
		opts.Standby.Prepare()
		if _, err := Run(t.Context(), opts); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(output.String(), "loaded early"); got != early {
			t.Errorf("the library was loaded early: %v, want %v\n%s", got, early, output.String())
		}
		if diff := cmp.Diff(want, takeAssembly(t, out)); diff != "" {
			t.Errorf("with an early start %v, the assembly differs from that of cdk synth (-cdk +slipway):\n%s", early, diff)
		}
	}
	return want
}

// assemblyOfCDK synthesizes an app with the CDK CLI.
func assemblyOfCDK(t *testing.T, opts Options) map[string]string {
	runIn(t, opts.WorkDir, opts.Env, "node_modules/.bin/cdk synth --quiet --no-notices --no-lookups --app '"+opts.App+"'")
	return takeAssembly(t, filepath.Join(opts.WorkDir, DefaultOutput))
}

// takeAssembly returns the templates, asset manifests, bundles and findings of an assembly by their paths, and removes the assembly.
func takeAssembly(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	patterns := []string{"*.template.json", "*.assets.json", "asset.*/*", "assembly-*/*.template.json", "assembly-*/*.assets.json", validationReport}
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range matches {
			files[file] = read(t, file)
		}
	}
	if err := os.RemoveAll(dir); err != nil || len(files) == 0 {
		t.Fatalf("the assembly has %d files, and removing it returned %v", len(files), err)
	}
	return files
}

func runIn(t *testing.T, dir string, env []string, command string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = dir
	cmd.Env = env
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
}
