package command

import (
	"errors"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// errNoStacks ends the selection of a deploy with --ignore-no-stacks.
var errNoStacks = errors.New("the app has no stacks")

// unlessNoStacks returns a selectionFlags.patterns that fails with errNoStacks if the app has none.
func unlessNoStacks(patterns []string) func(*assembly.Assembly) ([]string, error) {
	return func(asm *assembly.Assembly) ([]string, error) {
		if len(asm.Stacks) == 0 {
			return nil, errNoStacks
		}
		return patterns, nil
	}
}

// nothingToDeploy reports that the app has no stacks, which counts as success. Nothing is pruned.
func nothingToDeploy(inv *invocation) error {
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, views.ResultDocument{
			Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, Simulated: inv.Streams.Simulated,
		})
	}
	inv.Streams.Text("There is nothing to deploy: the app has no stacks.")
	return nil
}
