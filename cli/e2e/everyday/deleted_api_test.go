//go:build emulators

package everyday

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// oldDeployment is in the warning that an API needs a new deployment.
const oldDeployment = "keeps serving its old deployment"

var releaseAdvice = regexp.MustCompile("`(slipway state rm [^`]*)`")

// deployed returns the resources of all stacks, sorted by their addresses.
func (w workspace) deployed() (all []advice.Deployed) {
	w.inSandbox(func(plane *local.Plane) { all = must(advice.Resources(w.t.Context(), plane)) })
	slices.SortFunc(all, func(a, b advice.Deployed) int { return cmp.Compare(addressOf(a), addressOf(b)) })
	return all
}

// calledByAPI reports whether a resource of API Gateway has the name of a function.
func calledByAPI(all []advice.Deployed, function string) bool {
	return slices.ContainsFunc(all, func(r advice.Deployed) bool {
		_, ofAPI := resourcetype.APIOf(r.ResourceType)
		return ofAPI && physical.Mentions(r.Properties, []string{function})
	})
}

// functionsOfAPI returns the functions that an API calls.
func (w workspace) functionsOfAPI() []advice.Deployed {
	all := w.deployed()
	return slices.DeleteFunc(slices.Clone(all), func(r advice.Deployed) bool {
		return !resourcetype.Of(r.ResourceType).IsFunction || !calledByAPI(all, r.PhysicalID)
	})
}

// repairAPI deletes a function by hand, and follows all advice as a pipeline at the level stateful would. The app does not change, so the
// CDK declares no new deployment. The sandbox keeps no snapshots: a deployment has the live function if it is younger than the methods.
func repairAPI(t *testing.T, name string) {
	const level = " --require-approval stateful"
	dir := t.TempDir()
	everydayapps.RunScript(t, "everyday/synth.ts", dir, "--retaining", name)
	w := newWorkspace(t)
	w.checkOut(filepath.Join(dir, name, "first"), nil)
	w.succeed("slipway deploy --all --yes")
	function := w.functionsOfAPI()[0]
	w.inSandbox(func(plane *local.Plane) { w.check(function.DeleteByHand(w.t.Context(), plane)) })
	drift := w.run("slipway drift --all").summary()
	releases := releaseAdvice.FindAllStringSubmatch(drift, -1)
	if len(releases) == 0 {
		w.t.Fatalf("drift names no way out:\n%s", drift)
	}
	for _, command := range releases {
		w.succeed(command[1] + " --yes")
	}
	before := w.deployed()
	repair := w.succeed("slipway deploy --all" + level).summary()
	after := w.deployed()
	live := after[slices.IndexFunc(after, func(r advice.Deployed) bool { return addressOf(r) == addressOf(function) })].PhysicalID
	if !calledByAPI(after, live) || (live != function.PhysicalID && calledByAPI(after, function.PhysicalID)) {
		w.t.Errorf("the API does not call %s in place of %s:\n%s", live, function.PhysicalID, repair)
	}
	deployments := 0
	for _, r := range before {
		if api, _ := resourcetype.APIOf(r.ResourceType); r.ResourceType != api.Deployment || live == function.PhysicalID {
			continue
		}
		deployments++
		now := after[slices.IndexFunc(after, func(other advice.Deployed) bool { return addressOf(other) == addressOf(r) })]
		id := now.Attributes["DeploymentId"]
		served := slices.ContainsFunc(after, func(stage advice.Deployed) bool { return id != nil && stage.Properties["DeploymentId"] == id })
		if now.PhysicalID == r.PhysicalID || !served {
			w.t.Errorf("no stage serves a new %s, so the API still calls the deleted function:\n%s", addressOf(r), repair)
		}
	}
	if strings.Contains(repair, oldDeployment) {
		w.t.Errorf("the repair warns of an old deployment:\n%s", repair)
	}
	w.t.Logf("%s was deleted, and %d deployments were recreated", addressOf(function), deployments)
	w.succeed("slipway drift --all")
}
