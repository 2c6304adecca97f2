package direct

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deployedTwice returns a plane that has deployed editedStack(1) and then editedStack(0). published says whether the assets still exist.
func deployedTwice(t *testing.T, published bool) *Plane {
	t.Helper()
	p := planeWithLatency(t)
	p.Engine.Assets = &countedAssets{}
	p.Engine.AssetPublished = func(context.Context, assembly.Asset, asset.Env) (bool, error) {
		time.Sleep(trip)
		return published, nil
	}

	for _, version := range []int{1, 0} {
		planAndDeploy(t, p, editedStack(version), func() {})
		time.Sleep(5 * time.Second)
	}
	return p
}

// revertApp does what slipway revert --yes does. It returns the plan if that fails, and else the deploy.
func revertApp(t *testing.T, p *Plane) (h runlog.Header) {
	t.Helper()
	reader := stackview.Reader{States: p.States(), Log: p.Log()}
	if _, err := reader.Read(t.Context(), stackview.Query{Subject: stackview.Versions}); err != nil {
		t.Fatal(err)
	}

	options := request.Options{Revert: &request.Revert{}}
	plan := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Transient: true, Options: options}
	deploy := run.Submission{Command: runlog.CommandDeploy, Options: options}
	deploy.Options.SkipLiveReads = true

	for _, sub := range []run.Submission{plan, deploy} {
		sub.Caller = "me"
		sub.PlanRun = h.RunID
		id, err := p.Submit(t.Context(), nil, []*assembly.Stack{{ID: "App", Name: "App"}}, sub)
		if err == nil {
			h, err = p.Wait(t.Context(), id)
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Result != runlog.ResultSucceeded {
			break
		}
	}
	return h
}

func TestTheRoundTripsOfARevert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := deployedTwice(t, true)
		began := time.Now()

		h := revertApp(t, p)
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}

		if h.Result != runlog.ResultSucceeded {
			t.Fatalf("the revert has ended as %s: %v", h.Result, h.Diagnostics)
		}
		const mostTrips = 16 // A new process needs one more, because it has not cached the versions' files.
		if trips := int(time.Since(began) / trip); trips > mostTrips {
			t.Errorf("%d round trips in a row, want at most %d", trips, mostTrips)
		}
	})
}

func TestARevertWhoseAssetIsGoneIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := deployedTwice(t, false)

		h := revertApp(t, p)
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}

		if h.Command != runlog.CommandPlan {
			t.Errorf("the revert has gone on to the command %s", h.Command)
		}
		if got := fmt.Sprint(h.Diagnostics); !strings.Contains(got, "its asset code0v1 is no longer in assets") {
			t.Errorf("the plan does not name the asset: %s", got)
		}
	})
}

// The role of an earlier release may lack the permission for these keys.
func TestADeploySucceedsIfItsVersionAndItsDriftCannotBeStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := countingPlaneWithLatency(t, new(atomic.Int32), shortKeysFirst, "slipway/versions/", "slipway/drift/")
		p.Engine.Assets = &countedAssets{}

		for _, version := range []int{1, 0} {
			if h := planAndDeploy(t, p, editedStack(version), func() {}); h.Result != runlog.ResultSucceeded {
				t.Fatalf("the deploy has ended as %s: %v", h.Result, h.Diagnostics)
			}

			time.Sleep(5 * time.Second)
		}

		if err := p.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
