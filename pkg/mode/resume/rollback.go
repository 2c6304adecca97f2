package resume

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// RollBack completes the rollback of a deploy that has failed after it was interrupted. The failed run has reverted only its own changes,
// so RollBack reverts those of the command's earlier runs. It returns the stacks that needed that.
func (c *Command) RollBack(ctx context.Context, last runlog.Header) (stacks []*assembly.Stack, err error) {
	failed := last.Result == runlog.ResultFailed && !last.Cancelled()
	if !failed || len(c.interrupted) == 0 || c.Submission.Command != runlog.CommandDeploy || c.Submission.Options.NoRollback {
		return nil, nil
	}
	was := c.Submission.Options
	sub := run.Submission{Command: runlog.CommandRollback, Caller: c.Submission.Caller, SourceURL: c.Submission.SourceURL, Options: request.Options{
		Concurrency: was.Concurrency, SkipFinalSnapshot: was.SkipFinalSnapshot, StateAccount: was.StateAccount,
	}}
	sub.Message = c.Submission.Message
	for _, h := range append([]runlog.Header{last}, c.interrupted...) {
		began, _, _ := strings.Cut(h.Root, "-") // The IDs of all runs of a deployment begin with the same timestamp.
		sub.Reverts = append(sub.Reverts, began+"-")
	}
	sub.Reverts = collections.SortUnique(sub.Reverts)
	err = Repeat(ctx, c.Plane, func() (err error) {
		if stacks, err = c.unreverted(ctx, sub.Reverts); err == nil && len(stacks) > 0 {
			_, err = c.execute(ctx, stacks, sub)
		}
		return err
	})
	return stacks, err
}

// unreverted returns the stacks whose rollback journal has changes of an interrupted run. own are the prefixes of the command's runs.
func (c *Command) unreverted(ctx context.Context, own []string) (stacks []*assembly.Stack, err error) {
	found := map[addrs.StackRef]bool{}
	for _, h := range c.interrupted {
		if h.Kind != runlog.KindStack || h.Stack.Name != state.OutermostStack(h.Stack.Name) || found[h.Stack] {
			continue
		}
		journal, _, err := stackstate.New(c.Plane.States(), c.Plane.Log()).Of(h.State()).LoadJournal(ctx)
		if state.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(journal.Segments, func(seg state.Segment) bool { return seg.RunID == h.RunID && len(seg.Operations) > 0 })
		if i < 0 {
			continue
		}
		for _, later := range journal.Segments[i:] {
			if !slices.ContainsFunc(own, func(prefix string) bool { return strings.HasPrefix(later.RunID, prefix) }) {
				return nil, stopped(h.Stack.Name, changedByOthers)
			}
		}
		found[h.Stack] = true
		stacks = append(stacks, &assembly.Stack{ID: h.Stack.String(), Name: h.Stack.Name, DisplayName: h.Stack.Name, Account: h.Stack.Account, Region: h.Stack.Region})
	}
	return stacks, nil
}
