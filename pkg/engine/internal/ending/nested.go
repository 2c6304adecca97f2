package ending

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// pending returns the writer of the rollback journals of nested stacks.
func (c Closer) pending() planner.NestedJournals {
	return planner.NestedJournals{Objects: c.Objects, Runs: c.Runs, Journal: c.Journal, Parent: c.Files}
}

// addNested adds up the counts of the runs of nested stacks. If the run has failed because a nested stack's approved plan is stale, its
// failure gets that code too.
func (c *closing) addNested(ctx context.Context) error {
	c.header.Nested = runlog.Counts{}
	c.nestedUnstable = map[string][]runlog.Unstable{}

	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		if c.ops[id].ChildRun == "" {
			continue
		}
		child, err := c.Runs.Header(ctx, c.ops[id].ChildRun)
		if errors.Is(err, runlog.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}

		c.nestedUnstable[child.RunID] = child.Unstable
		c.header.Nested = add(add(c.header.Nested, child.Counts), child.Nested)
		if child.Rollback == runlog.RollbackIncomplete && c.rollsBack() {
			c.header.Rollback = runlog.RollbackIncomplete
		}
		if child.Failure.HasCode(codes.OutsideValueChanged) && c.header.Failure != nil && c.header.Failure.LogicalID == c.ops[id].LogicalID {
			failure := *c.header.Failure
			failure.Code = codes.OutsideValueChanged
			c.header.Failure = &failure
		}
	}
	return nil
}

// dropNested deletes the rollback journals of a stack's nested stacks, at every depth. Nested stacks have journals only if their parent has
// one.
func (c Closer) dropNested(ctx context.Context, ref addrs.StateAddress, rec *state.Record) error {
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if !resourcetype.IsStack(rec.Resources[id].ResourceType) {
			continue
		}
		inner := nested.StateOf(ref, id)
		journal, etag, err := c.States.Of(inner).LoadJournal(ctx)
		switch {
		case err == nil:
			err = c.retireNested(ctx, inner, journal, etag)
		case state.IsNotFound(err):
			err = nil
		}
		if err != nil {
			return err
		}
		within, _, err := c.States.Of(inner).Load(ctx)
		if state.IsNotFound(err) {
			continue
		}
		if err != nil {
			return err
		}
		if err := c.dropNested(ctx, inner, within); err != nil {
			return err
		}
	}
	return nil
}

// retireNested is like retireJournal, for the journal of one nested stack.
func (c Closer) retireNested(ctx context.Context, at addrs.StateAddress, journal *state.Journal, etag string) error {
	files := c.Files.Nested(at)
	ws, err := workingstate.Load(ctx, files.Files)
	if err != nil {
		return err
	}
	// The parent's lock protects these files, so a delayed process must not mistake those of a later run for its own.
	if err := files.Confirm(ctx); err != nil {
		return err
	}

	ws.RememberUnstable(ws.UnstableIn(journal)) // An unchanged nested stack has had no run that does this.
	if err := ws.BeginSeries(ctx, files); err != nil {
		return err
	}
	return files.DeleteJournal(ctx, etag)
}

// restorePublished restores the outputs, exports and imports that a nested stack had before the run that was rolled back.
func (c *closing) restorePublished(ctx context.Context) error {
	if c.file.Before == nil || c.ws.Persisted == nil {
		return nil
	}
	was := c.file.Before
	c.ws.Record.Outputs, c.ws.Record.ExportNames = was.Outputs.Outputs, was.Outputs.ExportNames
	c.ws.Record.Extensions.Outdated.Clear()
	c.ws.Record.Imports = was.Reads.Imports
	c.ws.Record.OutputReads = was.Reads.OutputReads
	c.ws.Changed = true
	if err := c.saveInterim(ctx); err != nil {
		return err
	}
	c.indexExports(ctx, c.ws.Record.ResolvedExports())
	return nil
}
