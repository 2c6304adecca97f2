package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// topicsApp is a Node.js app with three topics. The app itself, a package of its workspace and its context each name one.
const topicsApp = `
globalThis.appHasBegun = true;
const fs = require("fs"), out = process.env.CDK_OUTDIR;
const ids = ["App1", require("shared"), JSON.parse(process.env.CDK_CONTEXT_JSON).topic];
console.log(ids.join(), require("aws-cdk-lib").early ? "in a ready process" : "in a new process");
const Resources = Object.fromEntries(ids.map((id) => [id, { Type: "AWS::SNS::Topic" }]));
fs.writeFileSync(out + "/topics.template.json", JSON.stringify({ Resources }));
fs.writeFileSync(out + "/manifest.json", JSON.stringify({ version: "48.0.0", artifacts: { topics: { type: "aws:cloudformation:stack",
  environment: "aws://unknown-account/unknown-region", properties: { templateFile: "topics.template.json" } } } }));
`

func TestEachEditReachesTheNextDeployOfAWatch(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil || runtime.GOOS == "windows" {
		t.Skip("the test needs Node.js on Linux or macOS")
	}
	t.Parallel()
	files := map[string]string{
		"app.js":                            topicsApp,
		"cdk.json":                          `{"app": "node app.js", "context": {"topic": "Context1"}}`,
		"package.json":                      `{"workspaces": ["packages/*"]}`,
		"packages/shared/index.js":          `module.exports = "Shared1";`,
		"node_modules/aws-cdk-lib/index.js": `exports.early = !globalThis.appHasBegun;`,
	}
	p := projectIn(t, testfiles.Dir(t, files))
	if err := os.Symlink("../packages/shared", filepath.Join(p.Dir, "node_modules", "shared")); err != nil {
		t.Fatal(err)
	}
	watching := p.Begin("watch")
	watching.Until("Waiting for a change")
	for _, edit := range []struct{ file, topic, want string }{
		{"app.js", "App", "App2,Shared1,Context1 in a ready process"},
		{"packages/shared/index.js", "Shared", "App2,Shared2,Context1 in a ready process"},
		{"cdk.json", "Context", "App2,Shared2,Context2 in a "},
	} {
		// The file is replaced in one step, so that the watch never reads half of it.
		testfiles.Write(t, p.Dir, ".saved", strings.Replace(files[edit.file], edit.topic+"1", edit.topic+"2", 1))
		if err := os.Rename(filepath.Join(p.Dir, ".saved"), filepath.Join(p.Dir, edit.file)); err != nil {
			t.Fatal(err)
		}
		watching.Until("created topics/" + edit.topic + "2")
		output := watching.Stderr()
		if !strings.Contains(output, edit.want) {
			t.Errorf("after an edit of %s, the app has not printed %q:\n%s", edit.file, edit.want, output)
		}
	}
	watching.Interrupt()
	watching.End(command.ExitInterrupted)
	if output := watching.Stderr(); strings.Contains(output, "Error") {
		t.Errorf("Ctrl-C has ended the watch with an error:\n%s", output)
	}
}
