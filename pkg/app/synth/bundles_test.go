//go:build unix

package synth

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// bundledFiles is a project whose handler has an import of each kind. Each module prints its own path.
var bundledFiles = map[string]string{
	"package.json":                            `{"imports": {"#own": "mapped"}}`,
	"tsconfig.json":                           `{"extends": ["./config/base", "@team/config/strict"], /* a comment */}`,
	"config/base.json":                        `{"compilerOptions": {"baseUrl": "../roots", "paths": {"~/*": ["first/*", "second/*"]}}}`,
	"node_modules/@team/config/package.json":  `{"exports": {"./strict": "./all/base.json"}}`,
	"node_modules/@team/config/all/base.json": `{}`,
	"node_modules/library/package.json":       `{"main": "dist/main.js"}`,
	"lib/compiled.js":                         "console.log(1);\n//# sourceMappingURL=../maps/compiled.map\n",
	"maps/compiled.map":                       `{"version": 3, "sources": ["source.ts"], "mappings": "AAAA", "names": []}`,
	"src/fn/handler.ts": `import "./near"; import "../../lib/deep/folder"; import "../../lib/link"; import "../../lib/compiled";
		import "library"; import "@team/workspace"; import "~/aliased"; import "#own"; import "global";
		try { require("@team/optional") } catch {}
		export class Handler { field: string }`,
}

const bundledModules = `src/fn/near.js lib/deep/folder/index.ts lib/one.ts lib/two.ts lib/texts/de/a.js maps/source.ts other/unused.ts
	node_modules/library/index.js node_modules/library/dist/other.js node_modules/mapped/index.js src/node_modules/unused.js
	packages/one/index.js packages/two/index.js roots/first/unused.ts roots/second/aliased.ts path1/unused.js path2/global.js path3/global.js`

// bundlingApp bundles the handler as the CDK does, and then without Slipway. esbuild's summary in the file "log" shows that it has run.
const bundlingApp = `set -e
export NODE_PATH=path1:path2
. ./options
rm -f out/*/*
set -- --bundle src/fn/handler.ts --platform=node --sourcemap '--define:VALUE={"a": 1}' $more
npx --no-install esbuild "$@" --outfile=out/got/index.js 2>log
node_modules/.bin/esbuild "$@" --outfile=out/want/index.js
diff -r out/want out/got
`

// TestWatchReusesOnlyTheBundlesThatEsbuildWouldWrite needs the real esbuild. `make test-watch` runs it.
func TestWatchReusesOnlyTheBundlesThatEsbuildWouldWrite(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_EDITS") == "" {
		t.Skip("make test-watch runs this test")
	}
	const (
		write  = "echo 'console.log(2)' >"
		strict = `echo '{"compilerOptions": {"useDefineForClassFields": false}}' >`
	)
	for name, c := range map[string]struct {
		// doubt is a command after which no bundle may be reused.
		doubt, edit string
		reused      bool
	}{
		"no edit":                       {edit: ":", reused: true},
		"another function":              {edit: write + "other/unused.ts", reused: true},
		"an editor's hidden file":       {edit: write + "src/fn/.handler.ts.swp", reused: true},
		"an input":                      {edit: write + "src/fn/near.js"},
		"the same size and time":        {edit: "touch -r lib/one.ts out/time; cat lib/two.ts >lib/one.ts; touch -r out/time lib/one.ts"},
		"an installed package":          {edit: write + "node_modules/library/index.js"},
		"a workspace package":           {edit: write + "packages/one/index.js"},
		"another extension":             {edit: write + "src/fn/near.ts"},
		"a file that shadows a folder":  {edit: write + "lib/deep/folder.ts"},
		"a nearer package":              {edit: write + "src/node_modules/library.js"},
		"an optional package":           {edit: write + "node_modules/@team/optional.js"},
		"a main file that was missing":  {edit: write + "node_modules/library/dist/main.js"},
		"an earlier alias":              {edit: write + "roots/first/aliased.ts"},
		"a file in the base URL":        {edit: write + "roots/library.ts"},
		"an earlier part of NODE_PATH":  {edit: write + "path1/global.js"},
		"NODE_PATH":                     {edit: "echo NODE_PATH=path3 >options"},
		"an argument":                   {edit: "echo more=--minify >options"},
		"a link to a file":              {edit: "ln -sf two.ts lib/link.ts"},
		"a link to a package":           {edit: "ln -sfn ../../packages/two node_modules/@team/workspace"},
		"a package.json":                {edit: `echo '{"main": "dist/other.js"}' >node_modules/library/package.json`},
		"a new tsconfig.json":           {edit: strict + "lib/deep/tsconfig.json"},
		"a base":                        {edit: `echo '{"compilerOptions": {"paths": {"~/*": ["../lib/two"]}}}' >config/base.json`},
		"a base in a package":           {edit: strict + "node_modules/@team/config/all/base.json"},
		"an input's source map":         {edit: "echo {} >maps/compiled.map"},
		"a source of that map":          {edit: write + "maps/source.ts"},
		"esbuild":                       {edit: "cp node_modules/.bin/esbuild out; mv out/esbuild node_modules/.bin"},
		"an unknown option":             {doubt: "echo more=--preserve-symlinks >options"},
		"an import with a variable":     {doubt: `echo 'require("../../lib/texts/" + name)' >src/fn/near.js`, edit: "cp -R lib/texts/de lib/texts/en"},
		"a script in front of esbuild":  {doubt: `mv node_modules/.bin/esbuild native; cp wrapper node_modules/.bin/esbuild`},
		"another call at the same time": {doubt: `echo ': >"${PATH%%:*}/call"' >options`},
		"alwaysUseNpx":                  {doubt: `echo '{"context": {"slipway": {"alwaysUseNpx": true}}}' >cdk.json`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opts := bundledProject(t)
			runIn(t, opts.WorkDir, opts.Env, c.doubt)

			// The first bundle is not stored if it begins in the same tick of the file system's clock as the last write.
			reusesBundle(t, opts)
			reusesBundle(t, opts)
			if got, want := reusesBundle(t, opts), c.doubt == ""; got != want {
				t.Errorf("before the edit, the bundle was reused: %v, want %v", got, want)
			}

			runIn(t, opts.WorkDir, opts.Env, c.edit)
			if got := reusesBundle(t, opts); got != c.reused {
				t.Errorf("after the edit, the bundle was reused: %v, want %v", got, c.reused)
			}
		})
	}

	t.Run("an error", func(t *testing.T) {
		opts := bundledProject(t)
		put(t, opts.WorkDir, "app.sh", "npx esbuild --bundle missing.ts --platform=node --outfile=out/got/index.js")
		_, err := Run(t.Context(), opts)
		wantError(t, err, "exit status 1")
	})
}

func bundledProject(t *testing.T) Options {
	native, _ := filepath.Glob(filepath.Join(testfiles.Root(t), "examples/orders/node_modules/@esbuild/*/bin/esbuild"))
	if len(native) == 0 {
		t.Fatal("esbuild is not installed")
	}

	dir, opts := project(t, bundlingApp+assemblyScript, bundledFiles)
	for name := range strings.FieldsSeq(bundledModules + " out/got/old out/want/old cdk.out/old log") {
		put(t, dir, name, "console.log('"+name+"');")
	}
	put(t, dir, "options", "")
	link(t, dir, "lib/link.ts", "one.ts")
	link(t, dir, "node_modules/@team/workspace", "../../packages/one")
	link(t, dir, "node_modules/.bin/esbuild", native[0])
	putProgram(t, dir, "wrapper", "#!/bin/sh\nexec ./native \"$@\"")
	putProgram(t, dir, "bin/npx", "#!/bin/sh\nshift 2\nexec node_modules/.bin/esbuild \"$@\"")

	opts.Env = []string{"PATH=" + dir + "/bin:" + os.Getenv("PATH")}
	opts.Standby = &Standby{}
	t.Cleanup(opts.Standby.Close)
	return opts
}

// reusesBundle runs bundlingApp, and reports whether its bundle came from the cache.
func reusesBundle(t *testing.T, opts Options) bool {
	t.Helper()
	if _, err := Run(t.Context(), opts); err != nil {
		t.Fatalf("%v\n%s", err, read(t, opts.WorkDir, "log"))
	}
	return read(t, opts.WorkDir, "log") == ""
}
