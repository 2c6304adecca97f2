package direct

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheCommitIsRecordedWithoutAFurtherRoundTrip(t *testing.T) {
	for name, c := range map[string]struct{ version, mostTrips int }{
		"a deploy without changes": {0, 3},
		"an edit":                  {1, 12},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := deployedTimes(t, 1)
				finish := func(sub run.Submission) string {
					sub.Caller = "me"
					sub.Commit = "abcdef0"
					id, err := p.Submit(t.Context(), &assembly.Assembly{}, editedStack(c.version), sub)
					if err == nil {
						_, err = p.Wait(t.Context(), id)
					}
					if err != nil {
						t.Fatal(err)
					}
					return id
				}

				began := time.Now()
				deploy := run.Submission{Command: runlog.CommandDeploy}
				deploy.Options.SkipLiveReads = true
				deploy.PlanRun = finish(run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Transient: true})
				finish(deploy)
				if err := p.Close(); err != nil {
					t.Fatal(err)
				}
				if trips := int(time.Since(began) / trip); trips > c.mostTrips {
					t.Errorf("%d round trips in a row, want at most %d", trips, c.mostTrips)
				}

				records := deployed.Store{States: stackstate.New(&state.Store{Objects: p.bucket}, nil)}
				app, err := records.Read(t.Context(), addrs.StateAddress{StackRef: addrs.StackRef{Account: p.Account, Region: p.Region, Name: "App"}})
				if err != nil {
					t.Fatal(err)
				}
				if app.Mark != "" {
					t.Errorf("the stack is marked as %s", app.Mark)
				}
				if has := app.Has(); has == nil || has.Commit != "abcdef0" {
					t.Errorf("the stack has %+v, want the commit abcdef0", has)
				}
			})
		})
	}
}
