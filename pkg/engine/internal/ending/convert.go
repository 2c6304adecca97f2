package ending

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// convertStates makes a successful deploy leave states that cdkd reads rightly, even if it has changed nothing. The nested stacks that
// have not run are converted by their outermost stack, because a run of their own would show as a change and may need secrets.
func (d *finishedDeploy) convertStates(ctx context.Context) error {
	rec := d.ws.Record
	d.ws.Changed = d.ws.Changed || d.ws.NeedsConversion() || rec.Extensions.UnsettledDeletes.Exists()
	rec.Extensions.UnsettledDeletes.Clear() // The plan has found that those resources exist.

	if d.stack.Passed != nil || rec.Extensions.NestedConverted.Get() || len(nestedIn(rec)) == 0 {
		return nil
	}
	if !d.file.Initial {
		if err := d.convertBelow(ctx, d.header.State(), rec); err != nil {
			return err
		}
	}

	rec.Extensions.NestedConverted.Set(true)
	d.ws.Changed = true
	return nil
}

// nestedIn returns the logical IDs of a state's nested stacks.
func nestedIn(rec *state.Record) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(rec.Resources)), func(id string) bool { return !workingstate.IsNested(rec.Resources[id]) })
}

// convertBelow converts the nested stacks of a stack, and theirs.
func (d *finishedDeploy) convertBelow(ctx context.Context, parent addrs.StateAddress, rec *state.Record) error {
	for _, id := range nestedIn(rec) {
		at := parent
		at.StackRef = nested.RefOf(parent.StackRef, id)
		ws, err := d.convertNested(ctx, at)
		if err != nil {
			return fmt.Errorf("storing the name of nested stack %s: %w", at.Name, err)
		}

		if err := d.convertBelow(ctx, at, ws.Record); err != nil {
			return err
		}
	}
	return nil
}

// convertNested saves the state of one nested stack, if it lacks its name or has an earlier form.
func (d *finishedDeploy) convertNested(ctx context.Context, at addrs.StateAddress) (*workingstate.State, error) {
	files := d.Files.Nested(at)
	ws, err := workingstate.Load(ctx, files.Files)
	if err != nil || ws.Persisted == nil {
		return ws, err
	}

	identity, err := workingstate.IdentityFinder{States: d.States}.Identify(ctx, at, ws.Persisted, 0)
	if err != nil {
		return nil, err
	}
	identity.BalancedNames = ws.BalancedNames()
	ws.KeepName(identity.Pseudo(at.StackRef, ws.Persisted).StackName)
	if !ws.NeedsConversion() {
		return ws, nil
	}

	if ws.Generation == nil || ws.Unmatched { // The sidecar must go on saying that another tool has written the state.
		_, err = files.Save(ctx, ws.Record, ws.StateETag)
		return ws, err
	}
	ws.Changed = true
	_, err = ws.Save(ctx, files, d.Clock.Now(), ws.Generation.RunID, *ws.Generation)
	return ws, err
}
