package planner

import (
	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// assets returns the assets of every resource of the template. It reads them before values are resolved, because the state has
// user data in Base64 and redacts text that contains a secret. It returns nil for a request of an earlier release.
func (c *comparison) assets() map[string][]string {
	if c.stack.AssetNames == nil {
		return nil
	}
	t := c.template
	names := assetname.NewSet(c.stack.AssetNames)
	shared := []any{t.Mappings}
	for name, p := range t.Parameters {
		if value, given := c.facts.Given[name]; given {
			shared = append(shared, value)
		} else if p != nil {
			shared = append(shared, p.Default)
		}
	}
	for _, o := range t.Outputs {
		shared = append(shared, o.Value)
	}
	lists := map[string][]string{"": names.In(shared...)}
	for id, r := range t.Resources {
		if t.Live(id, c.facts.Conditions) {
			// A nested stack that doesn't change has no run, so its parent lists its assets too.
			lists[id] = assetname.Union(names.In(r.Properties, r.Metadata), c.stack.Nested[id].AssetNames)
		}
	}
	return lists
}

// beginAssets records in the working state which assets the run deploys.
func (f File) beginAssets(ws *workingstate.State) {
	ws.Assets.Template = f.Assets
	// The journal of a nested stack can span several successful runs of it, and only the assets of the last two are listed.
	name := ws.Record.StackName
	ws.Assets.RollsBack = f.Replay != nil && (f.Of != "" || state.OutermostStack(name) == name)
}

// EndAssets lets the working state drop the assets of earlier deploys if every create and update has succeeded.
func (f File) EndAssets(ws *workingstate.State, ops map[string]runlog.Op) {
	f.beginAssets(ws)
	for _, op := range f.Plan.Operations {
		if op.Phase == plan.PhaseForward && ops[op.ID].Status != runlog.OpSucceeded {
			return
		}
	}
	ws.Assets.Deployed = true
}
