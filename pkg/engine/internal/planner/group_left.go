package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// noticeLeft warns of the deployed stacks that were synthesized together with a planned one, under the same context, and that the app no
// longer has. It also decides what each planned stack remembers of the app. It reads nothing unless a stack is missing.
func (planner Planner) noticeLeft(ctx context.Context, req request.Request, plans []*Stack) diag.Diagnostics {
	if req.Options.Context == "" || len(req.App) == 0 {
		return nil // The caller has not said how the app was synthesized.
	}
	names := stackgroup.Names(req.App)
	missing := make([][]addrs.StackRef, len(plans))
	pruned := map[addrs.StackRef]bool{}
	for i, p := range plans {
		pruned[req.Stacks[i].StackRef] = req.Stacks[i].Part.Pruned
		if p.app != nil && p.app.Context == req.Options.Context {
			missing[i] = slices.DeleteFunc(slices.Concat(p.app.Left, p.app.Siblings), func(s addrs.StackRef) bool { return names[s.Name] })
		}
	}
	all := slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(missing...)), stackgroup.Compare))
	// A note must not fail a deploy. After an error the stacks are remembered, and the next plan looks again.
	found, err := stackgroup.Inspect(ctx, planner.States, all)
	var notes diag.Diagnostics
	forget := map[addrs.StackRef]bool{}
	for i, ref := range all {
		switch {
		case !found[i].Exists || found[i].App.TakenFrom(names):
			forget[ref] = err == nil
		case !pruned[ref]:
			notes = append(notes, planner.leftNote(ctx, req, plans, ref, found[i]))
		}
	}
	for i, p := range plans {
		left := slices.DeleteFunc(missing[i], func(s addrs.StackRef) bool { return forget[s] })
		siblings := stackgroup.Siblings(req.App, req.Stacks[i].StackRef)
		if !req.Stacks[i].Part.Pruned && (p.app != nil || len(siblings) > 0) {
			p.App = &stackgroup.App{Context: req.Options.Context, Siblings: siblings, Left: left}
		}
	}
	return notes
}

// leftNote returns the warning for a stack that has left the app.
func (planner Planner) leftNote(ctx context.Context, req request.Request, plans []*Stack, ref addrs.StackRef, left stackgroup.Stored) diag.Diagnostic {
	note := diag.Diagnostic{
		Severity: diag.Warning, Code: "stack_left_app", Summary: "stack " + ref.Name + " is still deployed, but the app did not synthesize it this time",
		Detail: "it may have been removed from the app, or may depend on something that Slipway can't see, such as an environment variable",
	}
	data := stackgroup.ReadData(ctx, planner.States, ref)
	requested := req.Options.Group
	inGroup := left.Member.Name != "" && left.Member.Name == requested.Name

	// A stack that was synthesized together with it is not its successor.
	strangers := slices.DeleteFunc(slices.Clone(plans), func(p *Stack) bool { return left.App != nil && slices.Contains(left.App.Siblings, p.ref()) })
	if !inGroup && slices.ContainsFunc(data.Resources(), func(r stackgroup.Resource) bool { return declaresTwin(strangers, r) }) {
		return note.WithNext(data.Sentence(), " The app declares some of those under the same logical IDs, and does not use their data. ",
			"If the stack is somebody else's copy, leave it alone. If you have renamed it, docs/renaming.md says how to keep its resources.")
	}

	// Without --from-state, the address could select a stack of the app whose construct ID is the name of the one that has left.
	command := diag.Say("run ", diag.Slipway("destroy").On(ref).Flags("--from-state"), ".")
	wholeApp := len(req.Stacks)+len(req.Skipped) >= len(req.App) // --prune needs it, and the advice must not add a Stage.
	if wholeApp && inGroup && !requested.Prune {
		command = diag.Say("deploy with --prune, or ", command)
	}
	next := diag.Say("If you no longer need it, ", command)
	if data.Possible() {
		next = diag.Say("If you have renamed it, run ", diag.Slipway("refactor").Flags("--write").Option("--additional-stack-name", ref.Name),
			" before you deploy. ",
			"If you no longer need it or its data, ", command)
	}
	return note.WithNext(data.Sentence(), " ", next)
}

// declaresTwin reports whether a planned stack declares a store with the logical ID and the type of a deployed one.
func declaresTwin(plans []*Stack, r stackgroup.Resource) bool {
	return planrisk.IsStore(r.Entry.ResourceType) && slices.ContainsFunc(withNested(plans), func(p *Stack) bool {
		declared := p.declared[r.LogicalID]
		return declared != nil && resourcetype.Canonical(declared.Type) == resourcetype.Canonical(r.Entry.ResourceType)
	})
}
