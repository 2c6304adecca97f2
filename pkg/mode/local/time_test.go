package local

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// machineClock simulates a system clock that is adjusted while the program runs.
type machineClock struct {
	clock.Real
	by atomic.Int64
}

// Now implements clock.Clock.
func (c *machineClock) Now() time.Time { return time.Now().Round(0).Add(time.Duration(c.by.Load())) }

func (c *machineClock) set(by time.Duration) { c.by.Add(int64(by)) }

// threeNames returns an app with three SSM parameters that all have the given value. They are deployed one after another.
func threeNames(t *testing.T, value string) *assembly.Assembly {
	name := func() object { return resource("AWS::SSM::Parameter", object{"Type": "String", "Value": value}) }
	return writeApp(t, map[string]object{"Shop": {"Resources": object{
		"A": name(), "B": with(name(), "DependsOn", "A"), "C": with(name(), "DependsOn", "B"),
	}}}, nil)
}

func TestAClockThatGoesBackBetweenRunsDoesNoHarm(t *testing.T) {
	dir := t.TempDir()
	now := &machineClock{}
	var order []string // the runs, the newest first
	for round, value := range []string{"one", "two", "three"} {
		p := openPlane(t, Options{Dir: dir, Clock: now})
		live, err := p.Sandbox().List(t.Context(), sandbox.Filter{})
		if want := min(round, 1) * 3; err != nil || len(live) != want {
			t.Fatalf("round %d begins with %d resources, want %d (%v)", round, len(live), want, err)
		}
		for _, v := range []string{value, value + " again"} {
			h := submit(t, p, threeNames(t, v), run.Submission{Command: runlog.CommandDeploy})
			if changed := h.Counts.Created + h.Counts.Updated; h.Result != runlog.ResultSucceeded || changed != 3 {
				t.Fatalf("deploying %q: %+v: %s", v, h.Counts, describeRun(t, p, h))
			}
			order = slices.Insert(order, 0, h.RunID)
			now.set(-time.Hour)
		}
		runs := must(p.Log().ListRuns(t.Context(), runlog.Filter{}))(t)
		var got []string
		for _, r := range runs {
			if r.Kind == runlog.KindDeployment {
				got = append(got, r.RunID)
			}
		}
		if !slices.Equal(got, order) {
			t.Errorf("round %d: the newest runs are %v, want %v", round, got, order)
		}
	}
	p := openPlane(t, Options{Dir: dir, Clock: now})
	destroyAll(t, p, threeNames(t, "three again"))
}

func TestAClockThatGoesBackInARunDoesNoHarm(t *testing.T) {
	now := &machineClock{}
	set := func(_ string, _ provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		progress, err := call()
		now.set(-10 * time.Minute)
		return progress, err
	}
	// Give the simulated calls a duration, so that the engine has to wait for operations.
	p := openPlane(t, Options{Dir: t.TempDir(), Clock: now, Speed: 100, WrapProvider: through(set)})
	h := submit(t, p, threeNames(t, "one"), run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded || h.Counts.Created != 3 || h.FinishedAt.Before(h.StartedAt) {
		t.Fatalf("%+v from %s to %s: %s", h.Counts, h.StartedAt, h.FinishedAt, describeRun(t, p, h))
	}
	events := must(p.Log().Events(t.Context(), h.RunID, ""))(t)
	for _, e := range events {
		if e.Time.Before(h.CreatedAt) || e.DurationMs < 0 {
			t.Errorf("%s at %s took %d ms; the run began at %s", e.ID, e.Time, e.DurationMs, h.CreatedAt)
		}
	}
}

func TestAnInstantSandboxDoesNotShortenFunctionTimeouts(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: through(func(_ string, _ provider.Request, call func() (provider.Progress, error)) (provider.Progress, error) {
		// When simulated operations are instant, the engine shortens its own waits to less than this sleep. The timeout of a provider call
		// must not shrink with them, so this call must still succeed.
		time.Sleep(60 * time.Millisecond)
		return call()
	})})
	h := submit(t, p, smallApp(t, "Shop"), run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded {
		t.Errorf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
	}
}
