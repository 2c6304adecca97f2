//go:build emulators

package everyday

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const nestingAccount = "111111111111"

// TestANewNestedStackIsRolledBackWhateverItRetains adds each app to a deployed stack as a nested stack, with the CDK's default removal
// policies. The deploy fails at the end of the nested stack, or afterwards in its parent. The corrected app must then deploy.
func TestANewNestedStackIsRolledBackWhateverItRetains(t *testing.T) {
	chosen := slices.DeleteFunc(everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t)))), func(name string) bool { return refusedBySandbox[name] != "" })
	assemblies := t.TempDir()
	if len(chosen) > 0 {
		everydayapps.RunScript(t, "everyday/nested.ts", assemblies, chosen...)
	}
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			deployed := newWorkspace(t)
			deployed.checkOut(filepath.Join(assemblies, name, "before"), nil)
			deployed.succeed("slipway deploy --all --yes")
			for _, form := range []string{"nested-fails", "parent-fails"} {
				t.Run(form, func(t *testing.T) {
					w := deployed.fork(t)
					w.checkOut(filepath.Join(assemblies, name, form), nil)
					w.checkCompleteRollback()
					w.checkOut(filepath.Join(assemblies, name, "corrected"), nil)
					w.succeed("slipway deploy --all --yes")
					w.checkQuietPlan()
				})
			}
		})
	}
}

// checkCompleteRollback deploys an app that fails. Afterwards Shop and its nested stacks must have the resources that they had
// before, and the sandbox must have only what some state lists.
func (w workspace) checkCompleteRollback() {
	w.t.Helper()
	before, _ := w.tracked()
	o := w.run("slipway deploy --all --yes --json")
	var result views.ResultDocument
	w.decode(o, &result)
	at := slices.IndexFunc(result.Runs, func(r views.RunDocument) bool { return r.Stack == "Shop" })
	if at < 0 || result.Runs[at].Rollback != runlog.RollbackComplete {
		w.t.Fatalf("the deploy was not rolled back completely:\n%s", o.summary())
	}
	if failure := result.Runs[at].Error; failure == nil || !strings.Contains(failure.Summary+failure.Detail, "Taken") {
		w.t.Fatalf("the deploy has failed before its last resource:\n%s", o.summary())
	}
	resources, all := w.tracked()
	if !slices.Equal(resources, before) {
		w.t.Errorf("the stacks have the resources %q, want %q", resources, before)
	}
	var live []views.SandboxEntry
	w.decode(w.succeed("slipway sandbox list --json"), &live)
	types := collections.Map(live, func(e views.SandboxEntry) string { return e.Type })
	slices.Sort(types)
	if !slices.Equal(types, all) {
		w.t.Errorf("the sandbox has %q, want %q", types, all)
	}
}

// tracked returns the sorted types of the resources of Shop and its nested stacks, and those of all resources and orphans in any state.
func (w workspace) tracked() (resources, all []string) {
	for _, rec := range w.states(nestingAccount) {
		for _, r := range rec.Resources {
			all = append(all, r.ResourceType)
			if state.OutermostStack(rec.StackName) == "Shop" {
				resources = append(resources, r.ResourceType)
			}
		}
		for _, o := range rec.Orphans {
			all = append(all, o.Resource.ResourceType)
		}
	}
	slices.Sort(resources)
	slices.Sort(all)
	return resources, all
}

func (w workspace) checkQuietPlan() {
	w.t.Helper()
	o := w.succeed("slipway diff --json")
	var plan views.DiffDocument
	w.decode(o, &plan)
	if plan.Differences {
		w.t.Errorf("the plan after the corrected deploy has differences:\n%s", o.summary())
	}
	for _, d := range plan.Diagnostics {
		if d.Code != "value_made_up" { // That warning is about the sandbox.
			w.t.Errorf("the plan after the corrected deploy has the diagnostic %s: %s", d.Code, d.Summary)
		}
	}
}
