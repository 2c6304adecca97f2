//go:build unix

package synth

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestOnlyALocalProgramStartsWithoutNpm(t *testing.T) {
	const local = "local 1.2.3 it's $x"
	for name, c := range map[string]struct{ command, file, content, want string }{
		"a bare name":             {command: `npx tool 'a  b' --yes`, want: local + " a  b --yes"},
		"as the CDK bundles":      {command: "npx --no-install tool", want: local},
		"a version":               {command: "npx tool@2", want: "npm tool@2"},
		"an option":               {command: "npx --no-install -p x tool", want: "npm --no-install -p x tool"},
		"not installed":           {command: "npx other", want: "npm other"},
		"another directory":       {command: "(cd bin; npx tool)", want: "npm tool"},
		"options in a variable":   {command: "npm_config_node_options=-r npx tool", want: "npm tool"},
		"options in .npmrc":       {"npx tool", ".npmrc", "node-options=-r", "npm tool"},
		"an .npmrc for installs":  {"npx tool", ".npmrc", "save-exact=true\n\n# note\nfund = false", local},
		"the package's own":       {"npx tool", "package.json", `{"bin": {"tool": "t.js"}}`, "npm tool"},
		"a key that is code":      {"npx tool", "package.json", `{"config": {"a;b": "c"}}`, "npm tool"},
		"a workspace":             {"npx tool", "../package.json", `{"workspaces": ["*"]}`, "npm tool"},
		"turned off":              {"npx tool", "cdk.json", `{"context": {"slipway": {"alwaysUseNpx": true}}}`, "npm tool"},
		"an npx that looks again": {"npx other", "bin/npx", "#!/bin/sh\ncase $PATH in *slipway-npx*) exec npx \"$@\";; esac; echo last", "last"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, opts := project(t, c.command+" > ran"+assemblyScript, map[string]string{
				"package.json":           `{"version": "1.2.3", "config": {"a": {"b": "it's $x"}}}`,
				"node_modules/.bin/tool": "#!/bin/sh\necho local $npm_package_version $npm_package_config_a_b \"$@\"",
				"bin/npx":                "#!/bin/sh\necho npm \"$@\"",
			})
			if c.file != "" {
				put(t, dir, c.file, c.content)
			}
			for _, program := range []string{"bin/npx", "node_modules/.bin/tool"} {
				if err := os.Chmod(filepath.Join(dir, program), 0o755); err != nil {
					t.Fatal(err)
				}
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

// bundlingScript is an app whose stacks A and B each have an asset to bundle. It logs the stacks that it bundles.
const bundlingScript = `
mkdir -p "$CDK_OUTDIR"
for s in A B; do
	case $CDK_CONTEXT_JSON in *'"**"'* | *"\"$s\""*) path=asset.$s; printf $s >> log ;; *) path=.. ;; esac
	echo '{"Description": "'$MENTIONS'", "Resources": {}}' > "$CDK_OUTDIR/$s.template.json"
	echo '{"version": "55.0.0", "files": {"hash'$s'": {"source": {"path": "'$path'", "packaging": "zip"}}}}' > "$CDK_OUTDIR/$s.assets.json"
	all=$all${all:+,}'"'$s'.assets": {"type": "cdk:asset-manifest", "properties": {"file": "'$s'.assets.json"}},
		"'$s'": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "'$s'.template.json"}, "dependencies": ["'$s'.assets"'$NEEDS']}'
	NEEDS=
done
printf ';' >> log
echo '{"version": "55.0.0", "artifacts": {'"$all"'}}' > "$CDK_OUTDIR/manifest.json"
`

func only(pattern string) func(*assembly.Assembly) ([]*assembly.Stack, error) {
	return func(asm *assembly.Assembly) ([]*assembly.Stack, error) {
		stacks, _, err := assembly.Select(asm, []string{pattern}, assembly.SelectOptions{Exclusively: true})
		return stacks, err
	}
}

func TestAFreshCheckoutBundlesTheNamedStacks(t *testing.T) {
	for _, c := range []struct{ pattern, needs, want string }{
		{"A", "NEEDS=", "A;"},
		{"A", `NEEDS=,"B"`, "A;AB;"},
		{"A's name", "NEEDS=", ";A;"},
	} {
		dir, opts := project(t, bundlingScript, nil)
		opts.Needed, opts.Patterns = only("A"), []string{c.pattern}
		opts.Env = append(opts.Env, c.needs)

		if _, err := Run(t.Context(), opts); err != nil {
			t.Fatal(err)
		}

		if got := read(t, dir, "log"); got != c.want {
			t.Errorf("%+v: the app bundled %q", c, got)
		}
	}
}

// flawedScript writes an app whose stack Prod lacks a lookup, and whose stacks Blue and Green have one name. Copy has Prod's dummy value.
const flawedScript = `
mkdir -p "$CDK_OUTDIR"
echo '{"Description": "DUMMY", "Resources": {}}' > "$CDK_OUTDIR/plain.json"
echo '{"Description": "dummy-value-for-/size", "Resources": {}}' > "$CDK_OUTDIR/dummy.json"
stack() {
	echo '"'$1'": {"type": "aws:cloudformation:stack", "environment": "aws://'$2'/eu-west-1", "properties": {"stackName": "'$3'", "templateFile": "'$4'.json"}}'
}
dev=111111111111
echo '{"version": "55.0.0", "missing": [{"key": "size", "provider": "ssm", "props": {"account": "222222222222", "region": "eu-west-1"}}], "artifacts": {' \
	"$(stack Dev $dev Dev plain), $(stack Prod 222222222222 Prod plain), $(stack Copy $dev Copy dummy)," \
	"$(stack Blue $dev api plain), $(stack Green $dev api plain)}}" > "$CDK_OUTDIR/manifest.json"
`

func TestALookupOrAnEqualNameStopsOnlyTheStacksThatItConcerns(t *testing.T) {
	for pattern, isRefused := range map[string]bool{"Dev": false, "Blue": false, "Prod": true, "Copy": true, "[BG]*": true} {
		_, opts := project(t, flawedScript, nil)
		opts.Needed = only(pattern)

		for _, opts.App = range []string{opts.App, DefaultOutput} {
			asm, err := Run(t.Context(), opts)
			if (err != nil) != isRefused {
				t.Fatalf("%s with the app %q: got %v", pattern, opts.App, err)
			}

			if err == nil && assembly.Supported(asm.Stacks) == nil {
				t.Errorf("%s: the stacks with dummy values could be deployed too", pattern)
			}
		}
	}
}

func TestOnlyTheNeededStacksAreBundled(t *testing.T) {
	for name, c := range map[string]struct{ edit, want string }{
		"an independent stack":     {"NEEDS=", "AB;A;"},
		"a new dependency":         {`NEEDS=,"B"`, "AB;A;AB;"},
		"the other stack's object": {"MENTIONS=hashB.zip", "AB;A;AB;"},
	} {
		dir, opts := project(t, bundlingScript, nil)
		opts.Needed = only("A")
		for range 2 {
			if _, err := Run(t.Context(), opts); err != nil {
				t.Fatal(err)
			}
			opts.Env = append(opts.Env, c.edit)
		}
		if got := read(t, dir, "log"); got != c.want {
			t.Errorf("%s: the app bundled %q, want %q", name, got, c.want)
		}
		opts.App = DefaultOutput
		if _, err := Run(t.Context(), opts); err != nil {
			t.Errorf("%s: reading the assembly for the same stack: %v", name, err)
		}
		opts.Needed = only("B")
		if _, err := Run(t.Context(), opts); (err == nil) != strings.HasSuffix(c.want, "AB;") {
			t.Errorf("%s: reading the assembly returned %v, want an error only for a partial one", name, err)
		}
	}
}

func TestTheFindingsOfAnEarlierSynthesisAreDropped(t *testing.T) {
	const report = `{"pluginReports": [{"pluginName": "p", "conclusion": "failure"}]}`
	for plugin, want := range map[string]int{"": 0, "mv report cdk.out/" + validationReport: 1} {
		_, opts := project(t, assemblyScript+plugin, map[string]string{"cdk.out/" + validationReport: report, "report": report})
		opts.Env = append(opts.Env, "CDK_VALIDATION=false")
		asm, err := Run(t.Context(), opts)
		if err != nil {
			t.Fatal(err)
		}
		if got := asm.Stacks[0].Messages; len(got) != want {
			t.Errorf("with the plugin %q the findings are %v, want %d", plugin, got, want)
		}
	}
}
