//go:build emulators

package endtoend

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// npmVariable is the environment variable that makes the test pack the program and the control plane of this suite, instead of using the
// output of `make packages`.
const npmVariable = "SLIPWAY_TEST_NPM"

// slowStack replaces the stack of `cdk init`. The sandbox needs some seconds for each of its resources, and creates one after another.
const slowStack = `import * as cdk from "aws-cdk-lib";

export class ShopStack extends cdk.Stack {
  constructor(scope: cdk.App, id: string, props?: cdk.StackProps) {
    super(scope, id, props);
    const [a, b, c] = ["A", "B", "C"].map((name) => new cdk.aws_apigateway.CfnClientCertificate(this, name));
    b.node.addDependency(a);
    c.node.addDependency(b);
  }
}
`

func TestAPackageFromNpmWorksInANewApp(t *testing.T) {
	if os.Getenv(packagesVariable) == "" && os.Getenv(npmVariable) == "" {
		t.Skip("make test-packages and make test-npm run this")
	}
	checkout, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	plane := "n" + randomHex(4)
	bin := onlyPrograms(t, "node", "npm", "npx", "sh", "bash")
	u := userOf(t, plane).with("PATH="+bin, "npm_config_offline=true", "CDK_DISABLE_CLI_TELEMETRY=true")
	u.dir = filepath.Join(t.TempDir(), "my apps", "shop")
	u.timeout = 10 * time.Minute
	if err := os.MkdirAll(u.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	u.program = filepath.Join(checkout, "examples/orders/node_modules/.bin/cdk")
	u.must(t, "init", "app", "--language", "typescript", "--generate-only", "--no-notices")

	// The installation uses this machine's registry and cache for the app's own dependencies.
	npm := user{program: "npm", dir: u.dir, env: append(os.Environ(), "PATH="+bin), timeout: u.timeout}
	npm.must(t, "install", "--save-dev", "--ignore-scripts", "--no-audit", launcherTarball(t, checkout))

	u.program = "npx"
	u.must(t, "slipway", "deploy", "--local", "--yes")

	testfiles.Write(t, u.dir, "lib/shop-stack.ts", slowStack)
	u.must(t, "slipway", "synth", "--local")
	// Debian's sh stays between npm and the launcher. bash, which is the sh of macOS, does not, so npm's copy of a signal arrives too.
	for _, shell := range []string{"sh", "bash"} {
		t.Run("Ctrl-C with "+shell, func(t *testing.T) {
			u := u.with("npm_config_script_shell="+shell, "SLIPWAY_LOCAL_DIR="+t.TempDir())
			deploy := []string{"slipway", "deploy", "--local", "--app", "cdk.out"}
			first := u.interruptedAt(t, "creating ShopStack/A", slices.Concat(deploy, []string{"--yes", "--json", "--verbose", "--sandbox-speed", "2"})...)
			if first.Result != runlog.ResultFailed || first.counts().Created == 0 || first.counts().Skipped == 0 {
				t.Fatalf("got %+v, want a run that has finished its operation and skipped the next", first)
			}
			if rest, err := u.changes(t, runlog.ResultSucceeded, deploy...); err != nil || first.counts().Created+rest.counts().Created != 3 {
				t.Errorf("the next deploy: got %+v, %v; want it to create the rest", rest, err)
			}
		})
	}

	u.program = filepath.Join(u.dir, "node_modules/.bin/slipway")
	u.deploysAndBootstraps(t, plane)
}

// onlyPrograms returns a directory for the PATH that has only the named programs.
func onlyPrograms(t *testing.T, names ...string) string {
	t.Helper()
	bin := t.TempDir()
	for _, name := range names {
		path, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(path, filepath.Join(bin, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// launcherTarball returns the tarball that a user installs.
func launcherTarball(t *testing.T, checkout string) string {
	t.Helper()
	dir := filepath.Join(os.Getenv(packagesVariable), "npm")
	if os.Getenv(packagesVariable) == "" {
		dir = t.TempDir()
		packer := user{program: "node", dir: checkout, timeout: 10 * time.Minute}
		packer.must(t, "cli/packaging/npm/pack.mjs", "--version", "0.0.0-emulated", "--out", dir, "--control-plane", requireEnv(t, planeVariable),
			runtime.GOOS+"_"+runtime.GOARCH+"="+requireEnv(t, programVariable))
	}
	found, err := filepath.Glob(filepath.Join(dir, "slipway-*.tgz"))
	if err != nil || len(found) != 1 {
		t.Fatalf("the launchers in %s are %v: %v", dir, found, err)
	}
	return found[0]
}

// interruptedAt runs a command with --json. When it reports the given text, each of its processes gets SIGINT, as Ctrl-C in a terminal does.
func (u user) interruptedAt(t *testing.T, text string, args ...string) (r result) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), u.timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, u.program, args...)
	var stdout bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout = u.dir, u.env, &stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	stderr, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var said string
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if strings.Contains(lines.Text(), text) && !strings.Contains(said, text) {
			if err := syscall.Kill(-cmd.Process.Pid, syscall.SIGINT); err != nil {
				t.Error(err)
			}
		}
		said += lines.Text() + "\n"
	}
	// A shell shows 130 for both endings.
	if err := cmd.Wait(); err == nil || !slices.Contains([]string{"exit status 130", "signal: interrupt"}, err.Error()) {
		t.Errorf("the command has ended with %v, want 130:\n%s", err, said)
	}
	if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
		t.Fatalf("reading the result: %v\n%s%s", err, &stdout, said)
	}
	return r
}
