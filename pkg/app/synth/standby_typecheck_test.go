//go:build unix

package synth

import (
	"path/filepath"
	"strings"
	"testing"
)

const noEmit = `{"compilerOptions": {"noEmit": true}}`

// newCheckedApp returns an app whose command begins with a stand-in for tsc, which shows base.json as its configuration and runs check.sh.
func newCheckedApp(t *testing.T, tsconfig string) *watchedApp {
	a := newWatchedApp(t, "npx tsc && node app.js")
	putProgram(t, a.dir, "node_modules/.bin/tsc", `#!/bin/sh
if [ "$1" = --showConfig ]; then printf x >>shown; echo a warning >&2; cat base.json; else . ./check.sh; fi`)
	a.edit("tsconfig.json", "", tsconfig)
	a.edit("base.json", "", noEmit)
	a.edit("check.sh", "", "")
	a.edit("shown", "", "")
	return a
}

func TestATypeCheckRunsBesideTheAppAndDecidesWhatIsShown(t *testing.T) {
	for name, c := range map[string]struct{ check, app, output, failure string }{
		"both pass":       {"0", "0", "checked\nthe library says hello\n", ""},
		"the app fails":   {"0", "3", "checked\nthe library says hello\n", "exit status 3"},
		"the check fails": {"2", "0", "checked\n", "exit status 2"},
		"both fail":       {"2", "3", "checked\n", "exit status 2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newCheckedApp(t, noEmit)
			// The check reads a named pipe until the app's process has ended, so neither can run without the other.
			a.edit("check.sh", "", "cat loaded; echo checked; exit "+c.check)
			a.edit("app.js", "/* more */", `fs.openSync("loaded", "w"); process.exitCode = `+c.app)
			_, err := Run(t.Context(), a.opts)
			if c.failure != "" {
				wantError(t, err, c.failure)
			} else if err != nil {
				t.Fatal(err)
			}
			if got := a.output.String(); got != c.output {
				t.Errorf("the output is %q, want %q", got, c.output)
			}
		})
	}
}

func TestTheAppWaitsForTscOnceThatWritesCode(t *testing.T) {
	const extends = `{"extends": "./base.json"}`
	for name, c := range map[string]struct{ before, after, shown string }{
		"by an edit of tsconfig.json": {noEmit, "{}", ""},
		"by an edit of its base":      {extends, extends, "xxx"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newCheckedApp(t, c.before)
			a.run(a.opts)
			a.prepare()
			if !a.run(a.opts).Early {
				t.Error("the process that waits was not used beside the type check")
			}
			a.prepare()
			a.edit("tsconfig.json", "", c.after)
			a.edit("base.json", "", "{}")
			a.edit("check.sh", "", "exit 2")
			_, err := Run(t.Context(), a.opts)
			wantError(t, err, "exit status 2")
			if runs := strings.Count(read(t, a.dir, "runs"), "x"); runs != 2 {
				t.Errorf("the app has run %d times, want no third run after the failed build", runs)
			}
			if shown := read(t, a.dir, "shown"); shown != c.shown {
				t.Errorf("tsc has shown its configuration %d times, want %d", len(shown), len(c.shown))
			}
		})
	}
}

func TestATypeCheckAlsoRunsBesideAnAppThatIsNotWatched(t *testing.T) {
	for status, passes := range map[string]bool{"0": true, "2": false} {
		t.Run("exit status "+status, func(t *testing.T) {
			t.Parallel()
			a := newCheckedApp(t, "// A comment\n"+noEmit)
			a.opts.Standby = nil
			a.edit("check.sh", "", "cat loaded; exit "+status)
			a.edit("app.js", "/* more */", `fs.openSync("loaded", "w");`)

			if _, err := Run(t.Context(), a.opts); (err == nil) != passes {
				t.Errorf("the error is %v", err)
			}
			if exists := fingerprint(filepath.Join(a.dir, "cdk.out", "manifest.json")) != nil; exists != passes {
				t.Errorf("the assembly has a manifest: %v, want %v", exists, passes)
			}
		})
	}
}
