//go:build emulators

package everyday

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The tests of this file need no emulator. `make test-newest-cdk` runs them on the newest CDK, with those of the CLI's flags and of the
// assembly schema.

func cdkLibrary(t *testing.T) string {
	return everydayapps.Project(t) + "/node_modules/aws-cdk-lib"
}

// checkNothingNew reports each name that a file does not list yet, with its description.
func checkNothingNew(t *testing.T, file, kind string, found map[string]string) {
	t.Helper()
	names := slices.Sorted(maps.Keys(found))
	if len(names) == 0 {
		t.Fatalf("no %s was found, so the CDK has changed its layout", kind)
	}
	if golden.Update() {
		golden.Check(t, file, strings.Join(names, "\n")+"\n")
	}
	listed := strings.Fields(string(must(os.ReadFile(file))))
	for _, name := range names {
		if !slices.Contains(listed, name) {
			t.Errorf("new %s %s: %s. Decide what Slipway must do about it, and add it to %s.", kind, name, found[name], file)
		}
	}
	t.Logf("%d names were compared with %s", len(names), file)
}

func TestTheInstalledCDKHasNoNewFeatureFlag(t *testing.T) {
	const script = `for (const [name, flag] of Object.entries(require(process.argv[1]).FLAGS)) console.log(name, flag.summary.replace(/\s+/g, " "))`
	out, err := exec.CommandContext(t.Context(), "node", "-e", script, must(filepath.Abs(cdkLibrary(t)+"/cx-api/lib/features.js"))).Output()
	if err != nil {
		t.Fatalf("listing the feature flags: %v", err)
	}
	flags := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, summary, _ := strings.Cut(strings.TrimSpace(line), " ")
		flags[name] = strings.TrimSuffix(summary, ".")
	}
	checkNothingNew(t, "testdata/cdk-feature-flags.txt", "feature flag", flags)
}

func TestTheInstalledCDKHasNoNewUpdateOrCreationPolicy(t *testing.T) {
	declarations := string(must(os.ReadFile(cdkLibrary(t) + "/core/lib/cfn-resource-policy.d.ts")))
	member := regexp.MustCompile(`(?m)^ +(?:readonly )?(\w+)\??(?::| =) (.*?)[;,]?$`)
	fields := map[string]string{}
	for _, declared := range regexp.MustCompile(`(?ms)^export (?:interface|declare enum) (\w+)(.*?)^}`).FindAllStringSubmatch(declarations, -1) {
		for _, m := range member.FindAllStringSubmatch(declared[2], -1) {
			fields[declared[1]+"."+m[1]] = "it is declared as " + m[2]
		}
	}
	checkNothingNew(t, "testdata/cdk-resource-policies.txt", "field of a resource's policy", fields)
}

// typesWithoutSchema lists the types of the CDK that the newest sources of `make schema` did not have yet.
const typesWithoutSchema = "testdata/cdk-types-without-schema.txt"

func TestTheInstalledCDKHasNoNewResourceType(t *testing.T) {
	awaited := strings.Fields(string(must(os.ReadFile(typesWithoutSchema))))
	for _, name := range awaited {
		if _, embedded := schema.Lookup(name); embedded {
			t.Errorf("%s now has a schema: remove it from %s", name, typesWithoutSchema)
		}
	}

	typeName := regexp.MustCompile(`CFN_RESOURCE_TYPE_NAME\s*=\s*"([^"]+)"`)
	count := 0
	for _, file := range must(filepath.Glob(cdkLibrary(t) + "/*/lib/*.generated.js")) {
		source := strings.ReplaceAll(string(must(os.ReadFile(file))), "\\\n", "") // The CDK's minifier wraps lines, also within a string.
		for _, m := range typeName.FindAllStringSubmatch(source, -1) {
			count++
			if _, embedded := schema.Lookup(m[1]); !embedded && !slices.Contains(awaited, m[1]) {
				t.Errorf("new type %s: run `make schema`", m[1])
			}
		}
	}
	if count == 0 {
		t.Fatal("no type was found, so the CDK has changed its layout")
	}
	t.Logf("the CDK has %d types", count)
}

// refusedBySandbox has a part of the error for each app that needs an object in S3, which the sandbox does not have.
var refusedBySandbox = map[string]string{"nested-stack-in-s3": "the simulated AWS can't read its TemplateURL"}

// TestTheInstalledCDKsAppsDeployToTheSandbox deploys, changes and destroys the everyday apps with --local.
func TestTheInstalledCDKsAppsDeployToTheSandbox(t *testing.T) {
	chosen := everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t))))
	assemblies, _ := everydayapps.Synthesize(t, chosen)
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			if err := os.CopyFS(home, os.DirFS(filepath.Join(assemblies, name))); err != nil {
				t.Fatal(err)
			}
			for _, arguments := range []string{
				"deploy --all --yes --app first",
				"diff --fail --app first",
				"deploy --all --yes --force-stateful-recreation --app changed",
				"destroy --all --yes --app changed",
			} {
				program := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^TestProgram$")
				program.Dir = home
				program.Env = []string{"HOME=" + home, "NO_COLOR=1", "GOGC=400", argumentsVariable + "=" + arguments + " --local"}
				out, err := program.CombinedOutput()
				if want, refused := refusedBySandbox[name]; refused {
					if err == nil || !strings.Contains(string(out), want) {
						t.Errorf("slipway %s: %v, want the error %q\n%s", arguments, err, want, out)
					}
					return
				}
				if err != nil {
					t.Fatalf("slipway %s: %v\n%s", arguments, err, progress.ReplaceAll(out, nil))
				}
			}
		})
	}
}
