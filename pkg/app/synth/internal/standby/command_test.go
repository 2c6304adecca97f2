//go:build unix

package standby

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func projectDir(t testing.TB) string {
	return testfiles.Dir(t, map[string]string{
		"node_modules/.bin/tsx": "", "node_modules/.bin/ts-node": "", ".env": "A=1", "options.env": "NODE_OPTIONS=-r ./hook.js",
	})
}

func noVariables(string) string { return "" }

func TestACommandIsSplitIntoItsBuildAndItsApp(t *testing.T) {
	dir := projectDir(t)
	for _, c := range []struct{ build, app, entry string }{
		{"", "node bin/app.js --inspect", "bin/app.js"},
		{"", `"/opt/my node/node" 'my app.js'`, "my app.js"},
		{"", "node --enable-source-maps --env-file .env --import=tsx app.ts", "app.ts"},
		{"", "STAGE='a && b' node -r ts-node/register app.ts", "app.ts"},
		{"", "npx ts-node --prefer-ts-exts bin/app.ts", ""},
		{"", "node_modules/.bin/tsx --tsconfig other.json app.ts", "app.ts"},
		{"", "python app.py", "app.py"},
		{"", "STAGE=dev .venv/bin/python3.12 -u 'my app.py' -c", "my app.py"},
		{"", "uv run --frozen python infra/app.py", "infra/app.py"},
		{"make ", "poetry run python3 app.py", "app.py"},
		{"npx tsc ", "npx tsx bin/app.ts", "bin/app.ts"},
		{"rm -rf out&&./build.sh ", "node out/app.js", "out/app.js"},
	} {
		line := c.app
		if c.build != "" {
			line = c.build + "&& " + c.app
		}
		got, ok := Parse(line, dir, noVariables)
		if !ok || got.Build != c.build || got.App != c.app || got.entry != c.entry {
			t.Errorf("Parse(%q) = %+v, %v, want %+v", line, got, ok, c)
		}
	}
}

func TestAnyOtherCommandIsNotStartedEarly(t *testing.T) {
	dir := projectDir(t)
	for _, line := range []string{
		"", "node", "npm run synth", "pnpm exec tsx app.ts", "npx tsx@4 app.ts", "npx node app.js",
		"npx tsx watch app.ts", "node inspect app.js", "node --inspect app.js", "node --watch app.js", "node -e 1", "node --import",
		"node -r ./hook.js app.js", "NODE_OPTIONS=--no-warnings node app.js", "node --env-file=options.env app.js",
		"cd infra && node app.js", "export A=1 && node app.js", "A=1 && node app.js", ". ./env.sh && node app.js", "&& node app.js",
		"node app.js && cp a b", "node app.js &&", "tsc; node app.js", "tsc || node app.js", "tsc\nnode app.js", "node app.js &",
		"node app.js > log", "node app.js $STAGE", `node app.js "$(date)"`, "node *.js", "node ~/app.js", "node 'app.js",
		"python", "python -u", "python2 app.py", "python -m app", "python -mapp.py", "python -I app.py", "python infra", "PYTHONPATH=. python app.py",
		"uv run", "uv run app.py", "uv run --env-file .env python app.py", "UV_ENV_FILE=.env uv run python app.py", "uv run node app.js",
		"pipenv run python app.py", "poetry -C infra run python app.py",
	} {
		if got, ok := Parse(line, dir, noVariables); ok {
			t.Errorf("Parse(%q) = %+v, want it declined", line, got)
		}
	}
	for options, want := range map[string]bool{"--max-old-space-size=8192 --no-warnings": true, "--require ./.pnp.cjs": false} {
		if _, ok := Parse("node app.js", dir, func(string) string { return options }); ok != want {
			t.Errorf("with NODE_OPTIONS=%s, Parse returns %v, want %v", options, ok, want)
		}
	}
}

func TestOnlyTscWithoutArgumentsMayBeATypeCheck(t *testing.T) {
	dir := projectDir(t)
	for build, want := range map[string]bool{
		"tsc": true, "npx tsc": true, "npx --no-install tsc": true, "node_modules/.bin/tsc": true,
		"tsc -b": false, "npx tsc -p other": false, "npm run tsc": false, "make && tsc": false, "tsc && make": false, "npx": false,
	} {
		if c, ok := Parse(build+" && node app.js", dir, noVariables); !ok || c.onlyTsc != want {
			t.Errorf("%s: Parse returns %v and onlyTsc is %v, want %v", build, ok, c.onlyTsc, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`npx tsc && A="b c" npx tsx --no-cache 'app.ts' x`)
	dir := projectDir(f)
	f.Fuzz(func(t *testing.T, line string) {
		c, ok := Parse(line, dir, noVariables)
		if ok && (!strings.HasSuffix(line, c.App) || !strings.Contains(line, c.Build) || c.entryAt < 0 || c.entryAt >= len(c.App)) {
			t.Errorf("Parse(%q) = %+v", line, c)
		}
	})
}
