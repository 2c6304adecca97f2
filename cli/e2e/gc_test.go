package e2e

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// assetApp is a test fixture with one stack. Every property that refers to an asset is redacted in the stack's state, so gc can't see the
// references there. gc must rely on the asset lists in the sidecar (the extra file stored next to the state).
type assetApp struct{ deployedProject }

func newAssetApp(t *testing.T) assetApp {
	t.Parallel()
	a := assetApp{deployedProject{newInProcess(t, "{}")}}
	a.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "App", Assets: "assets.json"}))
	return a
}

func assetKey(name string) string { return fmt.Sprintf("%x.sh", sha256.Sum256([]byte(name))) }

// userOf returns a resource that refers to an asset and has the given additional attributes.
func userOf(id, asset, attributes string) string {
	return fmt.Sprintf(`%q:{"Type":"AWS::SSM::Parameter"%s,"Properties":{"Type":"String","Value":{"Fn::Sub":"${Secret} s3://assets/%s"}}}`, id, attributes, assetKey(asset))
}

func secretTemplate(resources ...string) string {
	return `{"Parameters":{"Secret":{"Type":"String","NoEcho":true,"Default":"hunter2hunter2"}},"Resources":{` + strings.Join(resources, ",") + `}}`
}

const (
	retain = `,"DeletionPolicy":"Retain","UpdateReplacePolicy":"Retain"`
	// failsLast is a resource that is created after resource A. Its creation fails because another SSM parameter, with the logical ID "Taken",
	// has the same name.
	failsLast = `"Fails":{"Type":"AWS::SSM::Parameter","DependsOn":["A","Taken"],"Properties":{"Name":"taken","Type":"String","Value":"v"}}`
	taken     = `"Taken":{"Type":"AWS::SSM::Parameter","Properties":{"Name":"taken","Type":"String","Value":"v"}}`
)

// synth writes the template and an asset manifest. The assets argument is a space-separated list.
func (a assetApp) synth(assets string, resources ...string) {
	files := map[string]any{}
	for name := range strings.FieldsSeq(assets) {
		a.write(name+".sh", name)
		files[strings.TrimSuffix(assetKey(name), ".sh")] = map[string]any{
			"source":       map[string]string{"path": name + ".sh", "packaging": "file"},
			"destinations": map[string]any{"d": map[string]string{"bucketName": "assets", "objectKey": assetKey(name)}},
		}
	}
	manifest, err := json.Marshal(map[string]any{"version": "48.0.0", "files": files})
	if err != nil {
		a.Fatal(err)
	}
	a.write("assets.json", string(manifest))
	a.write("App.json", secretTemplate(resources...))
}

func (a assetApp) deploy(assets string, resources ...string) {
	a.Helper()
	a.synth(assets, resources...)
	a.expectRun("deploy --yes --app @"+anyLoss, command.ExitDone)
}

// dropVersions deletes the files of all versions, so that an asset stays only if something else needs it.
func (k deployedProject) dropVersions() {
	k.Helper()
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		objects := p.States().Objects
		files, err := objects.List(k.Context(), layout.Version.Prefix(), objectstore.Bounds{})
		for _, file := range files {
			err = errors.Join(err, objects.Delete(k.Context(), file.Key, objectstore.Condition{}))
		}
		return err
	})
}

// collectLater is collectWithVersions for a stack without versions.
func (a assetApp) collectLater(want string, says ...string) {
	a.Helper()
	a.dropVersions()
	a.collectWithVersions(want, says...)
}

// collectWithVersions runs gc with the clock advanced by 40 days, and checks which assets remain. want lists them, sorted and separated
// by spaces.
func (a assetApp) collectWithVersions(want string, says ...string) {
	a.Helper()
	a.runInteractive(40, "", "gc --delete --yes", append(says, "assets deleted")...)
	files, err := filepath.Glob(filepath.Join(a.dir, "local", "assets", "*", "*.sh"))
	var left []string
	for _, file := range files {
		var body []byte
		if body, err = os.ReadFile(file); err != nil {
			break
		}
		left = append(left, string(body))
	}
	slices.Sort(left)
	if err != nil || strings.Join(left, " ") != want {
		a.Errorf("gc left the assets %q, want %q: %v", left, want, err)
	}
}

// forgetAssets removes the asset lists from a stack's sidecar (the extra file stored next to its state). Release 0.2.0 wrote the file
// without those lists.
func (a assetApp) forgetAssets(stack string) {
	a.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		sidecar, etag, err := p.States().LoadSidecar(a.Context(), stack, localRegion)
		if err == nil {
			sidecar.Assets = nil
			_, err = p.States().SaveSidecar(a.Context(), sidecar, etag)
		}
		return err
	})
}

func TestGCKeepsTheAssetsOfTheLastDeploy(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("one removed", userOf("A", "one", ""), userOf("B", "removed", ""))
	a.collectLater("one removed")
	a.deploy("two", userOf("A", "two", ""))
	a.collectLater("two")
	a.expectRun("deploy --yes --skip-assets --app @", command.ExitDone)
	a.collectLater("two")
	a.expectRun("destroy --yes --app @", command.ExitDone)
	a.collectLater("")
}

func TestGCKeepsTheAssetsOfListedVersions(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("one unused", userOf("A", "one", ""))
	a.deploy("two", userOf("A", "two", ""))
	a.collectWithVersions("one two")
	a.expectRun("revert App --dry-run", command.ExitDone)

	for i := range deployed.MaxVersions {
		a.deploy("two", userOf("A", "two", ""), strings.Replace(taken, `"v"`, fmt.Sprintf(`"v%d"`, i), 1))
	}
	a.collectWithVersions("two")

	a.expectRun("destroy --yes --app @", command.ExitDone)
	a.collectWithVersions("")
}

func TestGCKeepsTheAssetsOfRetainedResources(t *testing.T) {
	a := newAssetApp(t)
	renamed := strings.Replace(userOf("Replaced", "replacement", `,"UpdateReplacePolicy":"Retain"`), `"Type":"String"`, `"Type":"String","Name":"new"`, 1)
	a.deploy("deleted destroyed removed replaced",
		userOf("Deleted", "deleted", ""), userOf("Destroyed", "destroyed", retain), userOf("Removed", "removed", retain), userOf("Replaced", "replaced", retain))
	a.deploy("added destroyed replacement", userOf("Added", "added", ""), userOf("Destroyed", "destroyed", retain), renamed)
	a.collectLater("added destroyed removed replaced replacement")
	a.expectRun("destroy --yes --delete-retained=false --app @", command.ExitDone)
	// The resource with the logical ID "Replaced" was replaced, and the old resource was retained. Assets are recorded by logical ID, which
	// the old resource and its replacement share, so gc keeps the assets of both.
	a.collectLater("destroyed removed replaced replacement")
}

func TestGCKeepsTheAssetsOfAStackWhoseStateWasRemoved(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("one", userOf("A", "one", ""))
	a.deploy("two", userOf("A", "two", ""))
	a.expectRun("state rm App --yes", command.ExitDone)
	a.collectLater("two")
}

func TestGCKeepsWhatARollbackNeeds(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("one", userOf("A", "one", ""), taken)
	a.synth("two", userOf("A", "two", ""), taken, failsLast)
	a.expectRun("deploy --disable-validation --yes --no-rollback --app @", command.ExitFailed)
	a.collectLater("one two")
	a.deploy("three", userOf("A", "three", ""), taken)
	a.collectLater("three")
}

func TestGCKeepsTheAssetsOfNestedStacks(t *testing.T) {
	a := newAssetApp(t)
	const child = `"A":{"Type":"AWS::CloudFormation::Stack","Metadata":{"aws:asset:path":"Child.json"},"Properties":{"TemplateURL":"https://s3.amazonaws.com/assets/%s.json"}}`
	a.write("Child.json", secretTemplate(userOf("B", "one", "")))
	a.deploy("one", fmt.Sprintf(child, "v1"), taken)
	a.write("Child.json", secretTemplate(userOf("B", "two", "")))
	a.deploy("two", fmt.Sprintf(child, "v2"), taken)
	a.collectLater("two")

	// The nested stack succeeds, and is rolled back because its parent fails.
	a.write("Child.json", secretTemplate(userOf("B", "three", "")))
	a.synth("three", fmt.Sprintf(child, "v3"), taken, failsLast)
	a.expectRun("deploy --disable-validation --yes --app @", command.ExitFailed)
	a.collectLater("three two")

	// A nested stack has no asset list if an earlier release deployed it and it has not changed since. The parent stack's asset list must
	// then keep gc from deleting the nested stack's assets.
	a.write("Child.json", secretTemplate(userOf("B", "two", "")))
	a.forgetAssets("App~A")
	a.deploy("two", fmt.Sprintf(child, "v2"), taken)
	a.collectLater("two")
}

func TestGCKeepsEverythingUntilAStackHasRecordedItsAssets(t *testing.T) {
	for name, interfere := range map[string]func(assetApp){
		"an earlier release deployed it": func(a assetApp) { a.forgetAssets("App") },
		"another tool wrote its state": func(a assetApp) {
			a.withDirectAccess(func(p *local.Plane, rec *state.Record) error {
				rec.Resources["A"].Attributes = map[string]any{"Other": "tool"}
				body, err := rec.Encode()
				if err == nil {
					_, err = p.States().Objects.Put(a.Context(), appStateKey, body, objectstore.Condition{})
				}
				return err
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAssetApp(t)
			a.deploy("one", userOf("A", "one", ""))
			a.deploy("two", userOf("A", "two", ""))
			interfere(a)
			a.collectLater("one two", appStateKey, "Deploy each of these stacks")
			a.expectRun("deploy --yes --app @", command.ExitDone)
			a.collectLater("two")
		})
	}
}

func TestGCKeepsTheAssetsOfASavedPlanUntilItIsOutdated(t *testing.T) {
	a := newAssetApp(t)
	a.deploy("one", userOf("A", "one", ""))
	a.synth("two", userOf("A", "two", ""))
	a.expectRun("publish-assets --app @", command.ExitDone)
	a.expectRun("plan --skip-assets -o @/plan.json --app @", command.ExitDone)
	a.collectLater("one two")
	a.deploy("three", userOf("A", "three", ""), taken)
	a.collectLater("three")
}

func TestEachCommandTakesAnAgeInDaysOrAsADuration(t *testing.T) {
	k := newDeployedProject(t, deployedAppTemplate)
	for _, line := range []string{"gc", "gc --runs", "events prune App --dry-run"} {
		for _, text := range []string{"30", "30d", "720h"} {
			k.expectRun(line+" --older-than "+text, command.ExitDone)
		}
		k.expectRun(line+" --older-than 4w", command.ExitFailed, "such as 30d, 12h")
	}
}
