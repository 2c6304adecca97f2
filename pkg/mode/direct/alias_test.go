package direct

import (
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/asl"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Slipway 0.2.0 and earlier expect a separate state machine execution for the deploy of each stack, and look it up by a computed name. If
// they find none that belongs to a live process, they treat the deploy as interrupted and start to recover it. This release must therefore
// still store an execution under that name.
func TestEarlierReleasesFindAnExecutionForAnInlineRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := planeWithLatency(t)
		defer func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}()
		p.Engine.Assets = &countedAssets{}
		id, err := p.Submit(t.Context(), &assembly.Assembly{}, editedStack(0), run.Submission{Command: runlog.CommandDeploy, Caller: "me"})
		if err == nil {
			_, err = p.Wait(t.Context(), id)
		}
		if err != nil {
			t.Fatal(err)
		}
		stackRun, err := p.Log().Head(t.Context(), runlog.StackRef{Account: p.Account, Region: p.Region, Name: "App"})
		if err != nil {
			t.Fatal(err)
		}
		name := run.ExecutionName("App", runlog.CommandDeploy, stackRun)
		x, err := (&executions{objects: p.bucket}).Get(t.Context(), "arn:aws:states:us-east-1:000000000000:execution:slipway-run:"+name)
		if err != nil || x.Status != asl.StatusRunning || x.Holder != p.Holder.Name() {
			t.Errorf("execution %s is %+v, %v", name, x, err)
		}
	})
}
