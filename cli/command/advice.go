package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// advise prints the next steps after a failed or cancelled run.
func (pr *progress) advise(root runlog.Header, outcomes []views.Outcome) {
	if !root.Cancelled() {
		if root.Result != runlog.ResultSucceeded && !root.Failure.HasCode(codes.Rejected) && !root.Failure.HasCode(codes.Superseded) {
			pr.Streams.Notice("To see the cause and what to do, run %s", diag.Slipway("diagnose", root.RunID))
		}
		return
	}
	var stacks []runlog.Header
	for _, o := range outcomes {
		stacks = append(stacks, o.Header)
	}
	saved := "The completed changes are saved, and nothing was rolled back."
	if root.Command == runlog.CommandRollback || slices.ContainsFunc(stacks, func(h runlog.Header) bool { return h.Phase == plan.PhaseRollback }) {
		saved = "The completed changes and reverts are saved."
	}
	pr.Streams.Notice("Stopped: %s. %s", root.Failure.Advised.Of(root.Failure.Summary), saved)
	for _, way := range cancellationAdvice(root, stacks) {
		pr.Streams.Notice("%s", way)
	}
}

// withoutRepeatedAdvice removes the commands from a cancelled run's warnings about unfinished resources. cancellationAdvice has them for
// all stacks at once.
func withoutRepeatedAdvice(root runlog.Header, warnings diag.Diagnostics) diag.Diagnostics {
	return collections.Map(warnings, func(d diag.Diagnostic) diag.Diagnostic {
		if root.Cancelled() && d.Code == codes.Unfinished && d.LogicalID == "" {
			d = d.WithNext()
		}
		return d
	})
}

// cancellationAdvice returns advice on how to continue or roll back a cancelled run. Some stacks may have finished deploying before the
// cancellation. Slipway keeps no list of changes to roll back for those stacks, so only another deploy can revert them.
func cancellationAdvice(root runlog.Header, stacks []runlog.Header) []diag.Text {
	ways := []diag.Text{diag.Say("To continue, run the same ", diag.Slipway(string(root.Command)), " again. It skips the completed changes.")}
	changed := func(c runlog.Counts) bool { return c.Created+c.Updated+c.Replaced+c.Unfinished > 0 }
	var cancelled []addrs.StackRef
	var whole []addrs.StackRef
	for _, h := range stacks {
		switch {
		case h.Command != runlog.CommandDeploy || (!changed(h.Counts) && !changed(h.Nested) && len(h.Unfinished) == 0) || strings.Contains(h.Stack.Name, "~"):
		case h.Cancelled() && h.RefusesRollback():
		case h.Cancelled():
			cancelled = append(cancelled, h.Stack)
		case h.Result == runlog.ResultSucceeded:
			whole = append(whole, h.Stack)
		}
	}
	if len(cancelled) > 0 {
		ways = append(ways, diag.Say("To roll back: ", diag.Slipway("rollback").On(cancelled...)))
	}
	if len(whole) > 0 {
		ways = append(ways, diag.Say("To revert what has SUCCEEDED: ", diag.Slipway("revert").On(whole...)))
	}
	return ways
}

// homeOf returns the default account and region in which a command with these flags looks for a stack.
func homeOf(ctx context.Context, plane plane.Plane, g *GlobalFlags) (home locate.Home, err error) {
	home.Account, home.Region, err = plane.Identity(ctx)
	home.Account = cmp.Or(g.Account, home.Account)
	if plane.Capabilities().Reports != nil {
		home.PlaneRegion = cmp.Or(g.PlaneRegion, home.Region)
	}
	return home, err
}

// adviseOnMemory says once what to do if the account allows a function less memory than a stack asks for.
func adviseOnMemory(streams *views.Streams, failures []runlog.Event) {
	for _, e := range failures {
		if e.Error == nil {
			continue
		}
		if advice := diagnosis.MemoryAdvice(e.Stack, e.Error.Message); advice != "" {
			streams.Notice("%s", advice)
			return
		}
	}
}
