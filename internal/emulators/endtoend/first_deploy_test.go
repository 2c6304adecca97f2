//go:build emulators

package endtoend

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/terminal"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// queueStack replaces the empty stack of `cdk init`.
const queueStack = `const { Stack, aws_sqs } = require("aws-cdk-lib");

exports.ShopStack = class extends Stack {
  constructor(scope, id, props) {
    super(scope, id, props);
    new aws_sqs.Queue(this, "Jobs");
  }
};
`

func TestTheFirstDeployNeedsOnlyItsQuestions(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it has no accounts by access key")
	t.Parallel()
	home := t.TempDir()
	dir := filepath.Join(home, "shop")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	modules := filepath.Join(testfiles.Root(t), "examples", "orders", "node_modules")
	u := user{program: filepath.Join(modules, ".bin", "cdk"), dir: dir, env: emulated.Environment(home, requireEnv(t, bridgeVariable), emulated.NewAccount())}
	u = u.with("PATH="+os.Getenv("PATH"), "USER=me", "TERM=xterm", "CDK_DISABLE_CLI_TELEMETRY=true")
	u.must(t, "init", "app", "--language", "javascript", "--generate-only", "--no-notices")
	if err := os.Symlink(modules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	testfiles.Write(t, dir, "lib/shop-stack.js", queueStack)
	u.program = requireEnv(t, programVariable)
	converse := func(line string, want int, answers ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, u.program, strings.Fields(line)...)
		cmd.Dir = dir
		cmd.Env = u.env
		shown, code := terminal.Converse(t, cmd, answers...)
		t.Logf("$ slipway %s\n%s", line, shown)
		if code != want {
			t.Fatalf("slipway %s has ended with %d, want %d", line, code, want)
		}
		return shown
	}

	// The answers are: this account, create the storage, save the mode, and deploy.
	if shown := converse("deploy", 0, "2", "y", "y", "y"); !strings.Contains(shown, "SUCCEEDED") {
		t.Error("the deploy has not succeeded")
	}
	// The mode is saved, so a script needs no flag.
	if out := u.must(t, "state", "show", "ShopStack", "--json"); !strings.Contains(string(out), "AWS::SQS::Queue") {
		t.Errorf("the state has no queue:\n%s", out)
	}
	if out := u.must(t, "__complete", "outputs", ""); !strings.HasPrefix(string(out), "ShopStack\n") {
		t.Errorf("completion offers:\n%s", out)
	}

	// In a second region, bootstrap asks too, and creates nothing without consent.
	for range 2 {
		shown := converse("bootstrap --direct --region eu-west-1", 1, "n")
		for _, storage := range []string{"asset bucket", "asset repository", "response bucket"} {
			if !strings.Contains(shown, storage) {
				t.Errorf("bootstrap does not list the %s", storage)
			}
		}
	}
}
