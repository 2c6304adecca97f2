//go:build unix

package synth

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

const (
	// pythonProbe wraps an app, and says at its end whether its process had loaded the library before it.
	pythonProbe = `import sys; early = "jsii" in sys.modules
%s
if early: print("the library was loaded early")
`
	// The kernel resolves the asset's path, and takes the context from its own environment.
	dotenvApp = `import os, json, dotenv
dotenv.load_dotenv()
os.chdir("handlers")
os.environ["CDK_OUTDIR"] = os.path.abspath("../cdk.out")
os.environ["CDK_CONTEXT_JSON"] = json.dumps({**json.loads(os.environ["CDK_CONTEXT_JSON"]), "team": os.environ["TEAM"]})
import aws_cdk as cdk
app = cdk.App()
cdk.aws_s3_assets.Asset(cdk.Stack(app, "Dotenv", description=app.node.get_context("team")), "Code", path="0")
app.synth()`
	stagesApp = `import aws_cdk as cdk
app = cdk.App()
for name in "Dev", "Prod":
    stage = cdk.Stage(app, name)
    queue = cdk.aws_sqs.Queue(cdk.Stack(stage, "Data"), "Jobs")
    queue.grant_send_messages(cdk.aws_iam.User(cdk.Stack(stage, "Api"), "Sender"))
app.synth()`
	lookupApp = `from aws_cdk import App, Environment, Stack, aws_sqs, aws_ssm
app = App()
stack = Stack(app, "Lookup", env=Environment(account="111122223333", region="eu-west-1"))
aws_sqs.CfnQueue(stack, "Jobs", queue_name=aws_ssm.StringParameter.value_from_lookup(stack, "/queue"))
app.synth()`
)

// parameterLookup returns the same value for every parameter.
type parameterLookup string

func (value parameterLookup) Lookup(context.Context, lookup.Query) (any, error) {
	return string(value), nil
}

// TestTheShortcutsChangeNoTemplateOrAssetInPython uses the packages that `make test-synthesis` installs.
func TestTheShortcutsChangeNoTemplateOrAssetInPython(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NPM") == "" {
		t.Skip("make test-synthesis runs this test")
	}
	examples := filepath.Join(testfiles.Root(t), "examples")
	venv := filepath.Join(examples, "functions", ".venv")
	env := append(offlineEnv(t), "PATH="+venv+"/bin:"+os.Getenv("PATH"), "UV_OFFLINE=1")
	newProject := func(t *testing.T, command, app string) Options {
		dir := t.TempDir()
		link(t, dir, ".venv", venv)
		link(t, dir, "node_modules", filepath.Join(examples, "orders", "node_modules"))
		put(t, dir, "app.py", fmt.Sprintf(pythonProbe, app))
		put(t, dir, "cdk.json", read(t, examples, "orders", "cdk.json"))
		put(t, dir, contextFile, `{"stack": "Functions"}`)
		put(t, dir, "pyproject.toml", "[project]\nname = 'app'\nversion = '1'\nrequires-python = '>=3.9'\n")
		put(t, dir, ".env", "TEAM=red")
		for i := range 8 {
			put(t, dir, fmt.Sprintf("handlers/%d/index.py", i), fmt.Sprint("number = ", i))
		}
		return Options{App: command, WorkDir: dir, Env: env}
	}
	t.Run("functions", func(t *testing.T) {
		compareWithCDK(t, newProject(t, "python3 app.py", read(t, examples, "functions", "app.py")))
	})
	t.Run("Stages, with uv", func(t *testing.T) { compareWithCDK(t, newProject(t, "uv run --no-sync python app.py", stagesApp)) })
	t.Run("a lookup, with Poetry", func(t *testing.T) {
		opts := newProject(t, "poetry run python app.py", lookupApp)
		opts.Lookup = parameterLookup("looked-up")
		compareAfterEdit(t, opts, "app.py", "/queue", "/other")
		compareWithCDK(t, opts)
	})
	t.Run("a .env file", func(t *testing.T) {
		opts := newProject(t, ".venv/bin/python app.py", dotenvApp)
		compareAfterEdit(t, opts, ".env", "red", "blue")
		compareWithCDK(t, opts)
	})
	t.Run("source lines", func(t *testing.T) {
		opts := newProject(t, "python app.py", stagesApp)
		opts.Standby = &Standby{}
		defer opts.Standby.Close()
		for range 2 {
			opts.Standby.Prepare()
			asm, err := Run(t.Context(), opts)
			if err != nil {
				t.Fatal(err)
			}
			if got := asm.Stacks[0].Constructs.Of("JobsDF1CC2D4").Source; !strings.HasSuffix(got, "/app.py:6") {
				t.Errorf("the source of the queue is %q, want line 6 of app.py", got)
			}
		}
	})
}

// compareAfterEdit edits a file while a process waits, and compares the next assembly with that of the CDK CLI.
func compareAfterEdit(t *testing.T, opts Options, file, old, replacement string) {
	opts.Standby = &Standby{}
	defer opts.Standby.Close()
	if _, err := Run(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	opts.Standby.Prepare()
	if opts.Standby.next == nil {
		t.Fatal("no process was started")
	}
	put(t, opts.WorkDir, file, strings.Replace(read(t, opts.WorkDir, file), old, replacement, 1))
	if _, err := Run(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	got := takeAssembly(t, filepath.Join(opts.WorkDir, DefaultOutput))
	if diff := cmp.Diff(assemblyOfCDK(t, opts), got); diff != "" {
		t.Errorf("after an edit of %s, the assembly differs from that of cdk synth (-cdk +slipway):\n%s", file, diff)
	}
}
