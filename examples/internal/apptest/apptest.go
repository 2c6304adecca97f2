// Package apptest synthesizes the examples in their tests.
package apptest

import (
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"os"
	"os/exec"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// runAppVariable is the environment variable that makes the test binary run the app instead of the tests.
const runAppVariable = "EXAMPLE_TEST_APP"

// Main is the TestMain of an example CDK app. If runAppVariable is set, the test binary runs the app instead of the tests. That saves
// building a second binary for the app.
func Main(m *testing.M, app func()) {
	if os.Getenv(runAppVariable) != "" {
		app()
		return
	}
	os.Exit(m.Run())
}

// Synthesize runs the CDK app for eu-west-1 with the given CDK context values. The app's working directory is a temporary one, and not its
// source directory.
func Synthesize(t *testing.T, context ...string) (*assembly.Assembly, error) {
	t.Helper()
	return SynthesizeFor(t, "111122223333", "eu-west-1", context...)
}

// SynthesizeFor is Synthesize for another account and region.
func SynthesizeFor(t *testing.T, account, region string, context ...string) (*assembly.Assembly, error) {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("CDK apps need Node.js, which is not installed")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	values, err := synth.ParseContext(context)
	if err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), runAppVariable+"=1")
	if sample.Partial(t) {
		env = append(env, "CDK_VALIDATION=false") // The CDK's validator takes most of the time of a synthesis.
	}
	return synth.Run(t.Context(), synth.Options{
		App: `"` + self + `"`, WorkDir: t.TempDir(), Account: account, Region: region,
		Context: values, Env: env, Lookup: lookup.Local(),
	})
}

// Template parses a stack's template and validates its literal properties against the resource schemas.
func Template(t *testing.T, s *assembly.Stack) *template.Template {
	t.Helper()
	tmpl, err := template.Parse(s.Template)
	if err != nil {
		t.Fatal(err)
	}
	if ds := template.Validate(tmpl); len(ds) > 0 {
		t.Errorf("%s: %v", s.Name, ds)
	}
	options := schema.Options{Lenient: true, Opaque: func(v any) bool {
		m, ok := v.(map[string]any)
		if !ok {
			return false
		}
		_, _, ok = template.Intrinsic(m)
		return ok
	}}
	for id, r := range tmpl.Resources {
		typ, ok := schema.Lookup(r.Type)
		if !ok {
			t.Errorf("%s/%s: AWS has no %s", s.Name, id, r.Type)
			continue
		}
		for _, p := range schema.Validate(typ, r.Properties, options) {
			t.Errorf("%s/%s (%s): %+v", s.Name, id, r.Type, p)
		}
	}
	return tmpl
}
