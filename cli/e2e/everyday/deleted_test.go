//go:build emulators

package everyday

import (
	"cmp"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// TestTheAdviceLeadsOutOfADeletedResource deletes one resource without data by hand, and then deploys the app's everyday change. If that
// deploy does not notice the loss, `drift` does. The advice must lead to an app that has all its resources. With SAMPLE=1, an app with an API
// also loses a function, in a sandbox of its own, and every app runs once more with twins of its stacks, which no advice may change.
func TestTheAdviceLeadsOutOfADeletedResource(t *testing.T) {
	chosen := slices.DeleteFunc(everydayapps.Choose(t, slices.Sorted(maps.Keys(readResults(t)))), func(name string) bool { return refusedBySandbox[name] != "" })
	assemblies := must(filepath.Abs(cmp.Or(os.Getenv("SLIPWAY_TEST_ASSEMBLIES"), t.TempDir())))
	missing := slices.DeleteFunc(slices.Clone(chosen), func(name string) bool {
		_, err := os.Stat(filepath.Join(assemblies, "plain", name, "failing", "manifest.json")) // It is written last.
		return err == nil
	})
	if len(missing) > 0 {
		everydayapps.RunScript(t, "everyday/synth.ts", filepath.Join(assemblies, "plain"), missing...)
	}
	for _, name := range chosen {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t)
			w.checkOut(filepath.Join(assemblies, "plain", name, "first"), nil)
			w.succeed("slipway deploy --all --yes")
			if !sample.Partial(t) && len(w.functionsOfAPI()) > 0 {
				t.Run("a function of its API", func(t *testing.T) { repairAPI(t, name) })
			}
			w.checkOut(filepath.Join(assemblies, "plain", name, "changed"), nil)
			var edit views.DiffDocument
			planned := w.succeed("slipway diff --all --json")
			w.decode(planned, &edit)
			if strings.Contains(planned.stdout+planned.stderr, oldDeployment) {
				t.Errorf("the everyday change has the warning of an old deployment:\n%s%s", planned.stdout, planned.stderr)
			}
			if !sample.Partial(t) {
				t.Run("with twins", func(t *testing.T) {
					twinned := w.fork(t)
					twinned.checkOut(filepath.Join(assemblies, "plain", name, "first"), nil)
					twinned.addTwins()
					twinned.succeed("slipway deploy --all --yes")
					twinned.checkOut(filepath.Join(assemblies, "plain", name, "changed"), nil)
					twinned.addTwins()
					twinned.getOutOfDeletion(name, edit)
				})
			}
			w.getOutOfDeletion(name, edit)
		})
	}
}

func (w workspace) getOutOfDeletion(name string, edit views.DiffDocument) {
	actions := map[string]diff.Action{}
	for _, v := range edit.Stacks {
		for _, c := range v.Changes {
			actions[v.Stack+"/"+c.LogicalID] = c.Action
		}
	}
	var given []string // the stores that the change itself gives up
	var deleted advice.Deployed
	w.inSandbox(func(plane *local.Plane) {
		all := slices.DeleteFunc(must(advice.Resources(w.t.Context(), plane)), func(r advice.Deployed) bool { return isTwin(r.Stack) })
		for _, r := range all {
			if action := actions[addressOf(r)]; action == diff.ActionDelete || action == diff.ActionReplace {
				given = append(given, r.PhysicalID)
			}
		}
		// The sandbox refuses to delete what is in use, as AWS does.
		for _, r := range drawn(w.t, name, all, actions) {
			if r.DeleteByHand(w.t.Context(), plane) == nil {
				deleted = r
				return
			}
		}
	})
	if deleted.Resource == nil {
		w.t.Skip("the app has no resource without data that can be deleted")
	}
	run := func(line string) advice.Outcome {
		o := w.run(line)
		return advice.Outcome{Code: o.code, Text: o.summary()}
	}
	deploy := "slipway deploy --all --yes --force-stateful-recreation"
	user := advice.User{
		// A recreated handler has another name, so its custom resources need this consent.
		Acts: map[string]func(){"pass that flag. The new handler": func() { deploy += " --allow-handler-change" }},
		Run: func(args ...string) advice.Outcome {
			return run("slipway " + strings.Join(collections.Map(args, texts.ForShell), " ") + " --yes")
		},
		Deploy: func() advice.Outcome { return run(deploy) },
		Stores: func() (stores []string) {
			w.inSandbox(func(plane *local.Plane) { stores = must(advice.Stores(w.t.Context(), plane)) })
			return slices.DeleteFunc(stores, func(id string) bool { return slices.Contains(given, id) })
		},
		Twins: func() (states map[string]string) {
			w.inSandbox(func(plane *local.Plane) { states = must(advice.States(w.t.Context(), plane, isTwin)) })
			return states
		},
	}
	noticedBy := "nothing, because the change removes or replaces it"
	if o := user.Deploy(); o.Code != 0 {
		noticedBy = "the deploy"
		w.check(user.Follow(o))
	} else if o := run("slipway drift --all"); o.Code != 0 {
		noticedBy = "drift"
		w.check(user.Follow(o))
	}
	w.t.Logf("%s (%s) was deleted, and noticed by %s", addressOf(deleted), deleted.ResourceType, noticedBy)
	w.succeed("slipway drift --all")
}

// inUseOnlyOnAWS is a type that AWS refuses to delete while a cluster uses it. The sandbox does not enforce that.
const inUseOnlyOnAWS = "AWS::DocDB::DBSubnetGroup"

func addressOf(r advice.Deployed) string { return r.Stack.Name + "/" + r.LogicalID }

// drawn returns the resources without data in a random order. In two of three draws, those come first that the change updates, and those
// that they depend on.
func drawn(t *testing.T, name string, all []advice.Deployed, actions map[string]diff.Action) []advice.Deployed {
	touched := map[string]bool{}
	for _, r := range all {
		if actions[addressOf(r)] == diff.ActionUpdate {
			touched[addressOf(r)] = true
			for _, id := range r.Dependencies {
				touched[r.Stack.Name+"/"+id] = true
			}
		}
	}
	all = slices.DeleteFunc(slices.Clone(all), func(r advice.Deployed) bool {
		return r.ResourceType == inUseOnlyOnAWS || planrisk.IsStateful(r.ResourceType) || provider.IsCustom(r.ResourceType) || resourcetype.IsStack(r.ResourceType)
	})
	slices.SortFunc(all, func(a, b advice.Deployed) int { return cmp.Compare(addressOf(a), addressOf(b)) })
	hash := fnv.New64a()
	hash.Write([]byte(name))
	rng := rand.New(rand.NewPCG(sample.Seed(t), hash.Sum64()))
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if rng.IntN(3) == 0 {
		return all
	}
	return append(slices.DeleteFunc(slices.Clone(all), func(r advice.Deployed) bool { return !touched[addressOf(r)] }), all...)
}

// inSandbox opens the workspace's sandbox between two commands.
func (w workspace) inSandbox(use func(*local.Plane)) {
	plane := must(local.Open(w.t.Context(), local.Options{Dir: w.path(".slipway")}))
	defer func() { w.check(plane.Close()) }()
	use(plane)
}
