package direct

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// planAndDeploy runs a plan and then a deploy, as the CLI does. It calls the callback between the two, where the CLI would ask for
// confirmation.
func planAndDeploy(t *testing.T, p *Plane, stacks []*assembly.Stack, prompt func()) runlog.Header {
	t.Helper()
	finish := func(sub run.Submission) runlog.Header {
		sub.Caller = "me"
		id, err := p.Submit(t.Context(), &assembly.Assembly{}, stacks, sub)
		if err != nil {
			t.Fatal(err)
		}
		h, err := p.Wait(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	plan := finish(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Transient: true})
	prompt()
	return finish(run.Submission{Command: runlog.CommandDeploy, PlanRun: plan.RunID})
}

// deployedTimes returns a plane that has deployed editedStack(0) several times.
func deployedTimes(t *testing.T, times int) *Plane {
	t.Helper()
	p := planeWithLatency(t)
	p.Engine.Assets = &countedAssets{}
	for range times {
		planAndDeploy(t, p, editedStack(0), func() {})
		time.Sleep(5 * time.Second)
	}
	return p
}

func TestADeployWithoutChangesTakesThreeRoundTripsAndIsRecorded(t *testing.T) {
	for _, earlier := range []int{1, state.KeptDeployments + 1} {
		synctest.Test(t, func(t *testing.T) {
			p := deployedTimes(t, earlier)
			began := time.Now()
			h := planAndDeploy(t, p, editedStack(0), func() {})
			if err := p.Close(); err != nil {
				t.Error(err)
			}
			if trips := int(time.Since(began) / trip); trips > 3 {
				t.Errorf("after %d deploys: %d round trips in a row, want at most 3", earlier, trips)
			}
			log := &objects.Store{Objects: p.bucket}
			runs, err := log.ListRuns(t.Context(), runlog.Filter{Root: h.RunID})
			if err != nil || len(runs) != 2 {
				t.Fatalf("the stored runs are %+v, %v, want those of the deployment and the stack", runs, err)
			}
			for _, r := range runs {
				if r.Status != runlog.StatusClosed || r.Result != runlog.ResultSucceeded {
					t.Errorf("the %s run is %s and %s, want it closed and succeeded", r.Kind, r.Status, r.Result)
				}
			}
			for prefix, want := range map[string]int{
				layout.LogOpen.Prefix(): 0, layout.Running.Prefix(): 0, layout.Request.Key(h.RunID): 1,
				"cdkd/App/eu-west-1/deployments/2": min(earlier+1, state.KeptDeployments),
			} {
				if list, err := p.bucket.List(t.Context(), prefix, objectstore.Bounds{}); err != nil || len(list) != want {
					t.Errorf("%s has %d objects, %v, want %d", prefix, len(list), err, want)
				}
			}
		})
	}
}

func TestADeployThatChangesOnlyTheStateSavesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := deployedTimes(t, 1)
		stacks := editedStack(0)
		stacks[0].TerminationProtection = true
		planAndDeploy(t, p, stacks, func() {})
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		saved, _, err := (&state.Store{Objects: p.bucket}).Load(t.Context(), "App", p.Region)
		if err != nil || !saved.TerminationProtection {
			t.Errorf("the state is %+v, %v, want termination protection", saved, err)
		}
	})
}

func TestASnapshotHidesNoLock(t *testing.T) {
	for name, c := range map[string]struct {
		version    int
		beforePlan bool
		prompt     time.Duration
	}{
		"locked before the plan":       {beforePlan: true},
		"locked during a prompt":       {prompt: 3 * time.Second},
		"locked just before an update": {version: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := deployedTimes(t, 1)
			lockIf := func(now bool) {
				if !now {
					return
				}
				if _, err := (&state.Store{Objects: p.bucket}).Acquire(t.Context(), "App", p.Region, "another tool", "deploy"); err != nil {
					t.Fatal(err)
				}
			}
			lockIf(c.beforePlan)
			h := planAndDeploy(t, p, editedStack(c.version), func() {
				lockIf(!c.beforePlan)
				time.Sleep(c.prompt)
			})
			if err := p.Close(); err != nil || h.Result != runlog.ResultFailed {
				t.Errorf("%s: the result is %s, %v, want a refusal", name, h.Result, err)
			}
		})
	}
}
