//go:build unix

package synth

import (
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const pythonCommand = "venv/bin/python app.py"

// pythonFiles is a Python app with stand-ins for the CDK and for jsii, whose kernel responds to each line with what it sees. If jsii is
// imported before the app has begun, the process and its kernel keep the named pipe "loaded" open. site-packages is a link into venv.
var pythonFiles = map[string]string{
	"site-packages/jsii/__init__.py": `
import atexit, os, subprocess, sys
early = not hasattr(sys, "app_has_begun")
alive = [os.open(sys.prefix + "/../loaded", os.O_WRONLY)] if early else []
kernel = subprocess.Popen(["node", __path__[0] + "/bin/jsii-runtime.js"], stdin=-1, stdout=-1, pass_fds=alive, bufsize=0)
atexit.register(kernel.communicate)
def request():
    kernel.stdin.write(b"\n")
    return kernel.stdout.readline().decode()
def stats():
    request()
    os.write(alive[0], b"\n")
`,
	"site-packages/jsii/bin/jsii-runtime.js": `
require("child_process").spawnSync(process.execPath, [...process.execArgv, __dirname + "/../lib/program.js"], { stdio: "inherit" });`,
	"site-packages/jsii/lib/program.js": `
const fs = require("fs"), dir = fs.mkdtempSync(require("os").tmpdir() + "/jsii-kernel-"), cdk = dir + "/node_modules/aws-cdk-lib/";
fs.mkdirSync(cdk, { recursive: true });
fs.writeFileSync(cdk + "index.js", "");
fs.writeFileSync(cdk + "sqs.js", "exports.early = !globalThis.requested;");
require(cdk + "index.js");
setImmediate(() => {
  while (fs.readSync(0, Buffer.alloc(1))) {
    globalThis.requested = true;
    const seen = [process.env.FROM_FILE, process.env.PYTHONPATH, process.env.CDK_CONTEXT_JSON, process.cwd(), process.execArgv].join();
    fs.writeSync(1, JSON.stringify({ early: require(cdk + "sqs.js").early, seen }) + "\n");
  }
  fs.rmSync(dir, { recursive: true });
});`,
	"site-packages/aws_cdk/__init__.py": "import jsii, constructs",
	"site-packages/aws_cdk/aws_sqs.py":  "from jsii import early, request\nfrom constructs import version",
	"site-packages/constructs.py":       "version = 'constructs 1'",
	"vendored/constructs.py":            "version = 'vendored'",
	"stack.py":                          "name = 'stack 1'",
	"variable":                          "secret-1",
	"app.py": `
import atexit, json, os, signal, sys, tempfile, traceback
sys.app_has_begun = True
root, out = os.getcwd(), os.environ["CDK_OUTDIR"]
open("runs", "a").write("x")
start = repr([sys.argv, sys.path, __name__, __file__, sorted(globals()), sorted(os.environ), os.getenv("PYTHONPATH"), root,
    traceback.format_stack(), tempfile.gettempdir(), signal.getsignal(signal.SIGHUP), sys.modules.get("sitecustomize")])
os.environ.setdefault("FROM_FILE", open("variable").read())
# before
import aws_cdk.aws_sqs as sqs, stack
atexit.register(print, "the exit handler has run")
# after
kernel = json.loads(sqs.request())
seen = repr(["app 1", stack.name, sqs.version, kernel["seen"], len(sys.meta_path)])
os.makedirs(out, exist_ok=True)
open(root + "/result", "w").write(json.dumps({"early": sqs.early and kernel["early"], "seen": seen, "start": start}))
open(out + "/manifest.json", "w").write('{"version": "55.0.0", "artifacts": {}}')
`,
}

// findPython returns the interpreter's own path and its directory below lib, one on a line. A version manager's python3 starts slowly.
var findPython = sync.OnceValues(func() ([]byte, error) {
	const script = "import os, sys; print(os.path.realpath(sys.executable)); print('python%d.%d' % sys.version_info[:2], end='')"
	return exec.Command("python3", "-c", script).Output()
})

func newPythonApp(t *testing.T, command string) *watchedApp {
	found, err := findPython()
	if err != nil {
		t.Skip("Python is not installed")
	}
	python, version, _ := strings.Cut(string(found), "\n")
	a := newWatchedApp(t, command)
	a.edit("venv/pyvenv.cfg", "", "include-system-site-packages = false\nhome = "+filepath.Dir(python))
	link(t, a.dir, "venv/bin/python", python)
	packages := "venv/lib/" + version + "/site-packages"
	a.edit(packages+"/README", "", "")
	link(t, a.dir, "site-packages", packages)
	for name, content := range pythonFiles {
		a.edit(name, "", content)
	}
	putProgram(t, a.dir, "bin/poetry", "#!venv/bin/python\nimport os, sys\nos.execv(sys.argv[2], sys.argv[2:])")
	// Python's cache of bytecode misses an edit within the same second.
	a.opts.Env = append(a.opts.Env, "PYTHONDONTWRITEBYTECODE=1")
	return a
}

func TestAPythonProcessThatStartedEarlyGivesTheResultOfANewOne(t *testing.T) {
	const poetry = "bin/poetry run " + pythonCommand + " an-argument"
	for name, c := range map[string]struct {
		command, file, old, replacement string
		// early is whether the process that waits is used, and nextEarly whether the one after it is.
		early, nextEarly bool
	}{
		"an edit of the app":           {pythonCommand, "app.py", "app 1", "app 2", true, true},
		"an edit of a module":          {poetry, "stack.py", "1", "2", true, true},
		"a variable after the import":  {pythonCommand, "app.py", "# after", "os.environ['FROM_FILE'] = 'late'", true, true},
		"a variable before the import": {pythonCommand, "variable", "1", "2", false, true},
		"a removed variable":           {pythonCommand, "app.py", "# before", "del os.environ['PYTHONPATH']", false, true},
		"the directory":                {pythonCommand, "app.py", "# before", "os.chdir('vendored')", false, true},
		"the context":                  {pythonCommand, "cdk.json", "", `{"context": {"value": "new"}}`, false, true},
		"a file of the library":        {pythonCommand, "site-packages/constructs.py", "1", "2", false, true},
		"a new package":                {pythonCommand, "site-packages/sitecustomize.py", "", "", false, true},
		"the virtual environment":      {pythonCommand, "venv/pyvenv.cfg", "home", "prompt = new\nhome", false, true},
		"pyproject.toml":               {poetry, "pyproject.toml", "", "", false, true},
		"a lock file":                  {poetry, "poetry.lock", "", "", false, true},
		"a module that hides another":  {pythonCommand, "constructs.py", "", "version = 'mine'", false, false},
		"a path that hides a module":   {pythonCommand, "app.py", "# before", "sys.path.insert(0, 'vendored')", false, false},
		"alwaysUseNpx":                 {pythonCommand, "cdk.json", "", `{"context": {"slipway": {"alwaysUseNpx": true}}}`, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newPythonApp(t, c.command)
			a.opts.Env = append(a.opts.Env, "PYTHONPATH=packages")
			a.run(a.opts)
			alive := a.prepare()
			if runs := read(t, a.dir, "runs"); runs != "x" {
				t.Errorf("the app has run %d times before the edit, want once", len(runs))
			}
			a.edit(c.file, c.old, c.replacement)
			plain := a.opts
			plain.Standby = nil
			want := a.run(plain)
			check := func(early bool) {
				want.Early = early
				if diff := cmp.Diff(want, a.run(a.opts)); diff != "" {
					t.Errorf("the result differs from that of a new process (-want +got):\n%s", diff)
				}
				if output := a.output.String(); output != "the exit handler has run\n" {
					t.Errorf("the output is %q, want that of one process", output)
				}
			}
			check(c.early)
			if _, err := io.ReadAll(alive); err != nil {
				t.Fatal(err)
			}
			a.opts.Standby.Prepare()
			check(c.nextEarly)
		})
	}
}

func TestAPythonAppFailsAsInANewProcess(t *testing.T) {
	t.Parallel()
	a := newPythonApp(t, pythonCommand)
	a.run(a.opts)
	plain := a.opts
	plain.Standby = nil
	for _, c := range []struct{ where, failure, says string }{
		{"# after", "raise ValueError('broken')", "Traceback"},
		{"# after", "sys.exit(7)", "exit status 7"},
		{"# before", "import aws_cdk.missing", "No module named 'aws_cdk.missing'"},
		{"# before", "sys.exit(0)", "wrote no cloud assembly"},
		{"# before", "broken(:", "SyntaxError"},
	} {
		a.prepare()
		a.edit("app.py", c.where, c.failure)
		_, got := Run(t.Context(), a.opts)
		wantError(t, got, c.says)
		_, want := Run(t.Context(), plain)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: the error differs from that of a new process (-want +got):\n%s", c.failure, diff)
		}
		a.edit("app.py", c.failure, c.where)
	}
	a.prepare()
	if !a.run(a.opts).Early {
		t.Error("the process after the failures was not used")
	}
}

func TestAPythonProcessWritesNoVariableToAFileAndLeavesNothing(t *testing.T) {
	a := newPythonApp(t, pythonCommand)
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	a.opts.Env = append(a.opts.Env, "TMPDIR="+temp)
	a.run(a.opts)
	for _, resume := range []bool{false, true} {
		alive := a.prepare()
		if resume {
			if _, resumed, err := a.opts.Standby.next.Resume(t.Context(), io.Discard); !resumed || err != nil {
				t.Fatalf("Resume returns %v and %v", resumed, err)
			}
		}
		err := filepath.WalkDir(temp, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() && strings.Contains(read(t, path), "secret-1") {
				t.Errorf("%s has the value of the app's variable", path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		a.opts.Standby.Close()
		if _, err := io.ReadAll(alive); err != nil {
			t.Fatal(err)
		}
		if left, _ := os.ReadDir(temp); len(left) > 0 {
			t.Errorf("the files %v are left", left)
		}
	}
}

func TestAPythonAppRecordsItsSourceLinesUnlessTheUserDeclines(t *testing.T) {
	const name = "JSII_HOST_STACK_TRACES"
	for _, c := range []struct{ command, variable, want string }{
		{"python3 -m app", "A=1", "1"}, {"uv run app.py", "A=1", "1"}, {"python3 app.py", name + "=0", "0"}, {"go run .", "A=1", ""},
	} {
		s := session{app: c.command, env: environ{c.variable}}
		if got := environ(s.appEnv()).get(name); got != c.want {
			t.Errorf("%s with %s: %s is %q, want %q", c.command, c.variable, name, got, c.want)
		}
	}
}

func TestPythonSeesEachOfSeveralSavesInOneSecond(t *testing.T) {
	t.Parallel()
	a := newPythonApp(t, pythonCommand)
	a.opts.Env = append(a.opts.Env, "PYTHONDONTWRITEBYTECODE=")
	second := time.Now()

	for _, name := range []string{"stack 2", "stack 3", "stack 4"} {
		a.edit("stack.py", "", "name = '"+name+"'")
		if err := os.Chtimes(filepath.Join(a.dir, "stack.py"), second, second); err != nil {
			t.Fatal(err)
		}
		if seen := a.run(a.opts).Seen; !strings.Contains(seen, name) {
			t.Errorf("the app has seen %s, want %q", seen, name)
		}
		a.prepare()
	}

	if _, err := os.Stat(filepath.Join(a.dir, "site-packages/aws_cdk/__pycache__")); err != nil {
		t.Errorf("the library has no bytecode: %v", err)
	}
}
