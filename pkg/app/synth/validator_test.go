//go:build unix

package synth

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheValidatorsScriptHidesNoOptionsOfTheUser(t *testing.T) {
	const options = "NODE_OPTIONS=--max-old-space-size=8192"
	for name, c := range map[string]struct {
		args, variable, file, content string
		loaded                        bool
	}{
		"no options":                 {loaded: true},
		"options of the environment": {variable: options, loaded: true},
		"other variables in a file":  {file: ".env", content: "TEAM=red", loaded: true},
		"a virtual environment":      {file: ".env/pyvenv.cfg", loaded: true},
		"a function's variable":      {args: "app.ts", file: "app.ts", content: options, loaded: true},
		"a script that does not run": {file: "package.json", content: `{"scripts": {"test": "` + options + ` jest"}}`, loaded: true},
		"a Python app":               {args: "app.py", file: "app.py", content: "import aws_cdk", loaded: true},
		"a Python app's default":     {args: "app.py", file: "app.py", content: `os.environ.setdefault("NODE_OPTIONS", "--max-old-space-size=8192")`},
		"a .env file":                {file: ".env.local", content: options},
		"a file of the command":      {args: "--env-file='my config/dev'", file: "my config/dev", content: options},
		"a file of uv":               {variable: "UV_ENV_FILE=dev", file: "dev", content: options},
		"an unknown file":            {args: "npm run app", file: "package.json", content: `{"scripts": {"app": "node --env-file=$F app.js"}}`},
		"npm's file":                 {file: ".npmrc", content: "node-options=--no-warnings"},
		"npm's file of the user":     {file: "home/.npmrc", content: "node-options=--no-warnings"},
		"npm's variable":             {variable: "npm_config_node_options=--no-warnings"},
		"the permission model":       {args: "--permission"},
		"no validation":              {variable: "CDK_VALIDATION=false"},
		"no cache directory":         {variable: "HOME=/dev/null"},
		"alwaysUseNpx":               {file: "cdk.json", content: `{"context": {"slipway": {"alwaysUseNpx": true}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			dir, opts := project(t, "env > seen"+assemblyScript, map[string]string{"home/Library/README": ""})
			opts.App += " " + c.args
			opts.Env = append(opts.Env, "HOME="+dir+"/home")
			opts.Env = append(opts.Env, strings.Fields(c.variable)...)
			if c.file != "" {
				put(t, dir, c.file, c.content)
			}
			if _, err := Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}

			got := environ(strings.Split(read(t, dir, "seen"), "\n")).get("NODE_OPTIONS")
			if own := environ(opts.Env).get("NODE_OPTIONS"); !strings.HasSuffix(got, own) {
				t.Errorf("NODE_OPTIONS is %q, which lacks %q", got, own)
			}
			if loaded := strings.HasPrefix(got, `--require "`); loaded != c.loaded {
				t.Fatalf("NODE_OPTIONS is %q, want the script: %v", got, c.loaded)
			}
			if c.loaded {
				if _, err := os.Stat(strings.Split(got, `"`)[1]); err != nil {
					t.Errorf("a process that outlives the app would fail: %v", err)
				}
			}
		})
	}
}

// validatorStandIn instantiates WebAssembly that exports the two functions which it imports, with the signatures of an allocator.
const validatorStandIn = `
const bytes = Buffer.from("\0asm\x01\0\0\0" + "\x01\x0d\x02\x60\x02\x7f\x7f\x01\x7f\x60\x03\x7f\x7f\x7f\0" +
  "\x02\x0d\x02\x01i\x01m\0\0\x01i\x01f\0\x01" + "\x07\x27\x02\x11__wbindgen_malloc\0\0\x0f__wbindgen_free\0\x01", "latin1");
const m = () => { if (process.env.NO_MEMORY) throw new Error("no memory"); }, f = () => console.log("reserved");
require("v8").setFlagsFromString = () => console.log("flag");
const compiled = new WebAssembly.Module(bytes);
console.log("compiled");
if (!(new WebAssembly.Instance(compiled, { i: { m, f } }) instanceof WebAssembly.Instance)) process.exit(1);
`

func TestTheValidatorsScriptTouchesOnlyWhatItKnows(t *testing.T) {
	const validator = "@aws/cloudformation-validate"
	for name, c := range map[string]struct{ prefix, node, module, version, want string }{
		"known versions":       {"", "24.0.0", validator, "1.17.1", "flag\ncompiled\nreserved\n"},
		"an unknown Node.js":   {"", "99.0.0", validator, "1.17.1", "compiled\n"},
		"an unknown validator": {"", "24.0.0", validator, "2.0.0", "compiled\n"},
		"other WebAssembly":    {"", "24.0.0", "other", "1.17.1", "compiled\n"},
		"too little memory":    {"NO_MEMORY=1 ", "24.0.0", validator, "1.17.1", "flag\ncompiled\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newWatchedApp(t, c.prefix+"node app.js")
			a.opts.Standby = nil
			a.opts.Env = append(a.opts.Env, "HOME="+a.dir, "NODE_OPTIONS=--no-deprecation")
			a.edit("Library/README", "", "")
			a.edit(filepath.Join("node_modules", c.module, "package.json"), "", `{"version": "`+c.version+`"}`)
			a.edit(filepath.Join("node_modules", c.module, "bindings_wasm.js"), "", validatorStandIn)
			a.edit("app.js", "/* more */", `Object.defineProperty(process.versions, "node", { value: "`+c.node+`" });
				require("`+c.module+`/bindings_wasm.js");`)

			if start := a.run(a.opts).Start; !strings.HasPrefix(start, "--no-deprecation,") {
				t.Errorf("the app has started with %q, want the user's NODE_OPTIONS alone", start)
			}
			if got, want := a.output.String(), c.want+"the library says hello\n"; got != want {
				t.Errorf("the output is %q, want %q", got, want)
			}
		})
	}
}
