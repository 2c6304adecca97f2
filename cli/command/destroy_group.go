package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// groupToDestroy returns the group or preview that the flags name, and its stacks, without the app. There are no stacks if there is no such
// group. preview is true if the group was named with --preview.
func groupToDestroy(ctx context.Context, b *backend, args []string, f *destroyFlags, preview bool) (group stackgroup.Spec, _ []*assembly.Stack, _ error) {
	name := f.given.GroupName
	switch {
	case name == "":
		return group, nil, usage("--group needs a name, and so does --preview", "")
	case len(args) > 0 || (f.selection.All && !preview) || f.selection.Exclusively || f.FromState:
		return group, nil, usage("--group selects the stacks by itself", "Leave out the names of stacks, --all, --exclusively and --from-state.")
	}
	if err := cmp.Or(stackgroup.Spec{Name: name}.Check(runlog.CommandDestroy), b.awaitSetupChecks(ctx)); err != nil {
		return group, nil, err
	}
	g, stacks, err := stacksOfGroup(ctx, b, name, b.selector.FilterOfScope(), !f.change.DryRun)
	if err == nil && len(stacks) > 0 && preview && !g.Preview {
		err = refusal("not_a_preview", "group "+g.Name+" is not a preview", "To destroy it, pass --group "+g.Name+".")
	}
	return stackgroup.Spec{Name: g.Name, Preview: g.Preview}, stacks, err
}

// noGroupToDestroy reports that a group has no stacks. That counts as success, because a preview may have expired before its pull request is
// closed.
func noGroupToDestroy(inv *invocation, name string) error {
	warning := diag.Diagnostics{{
		Severity: diag.Warning, Code: "group_not_found", Summary: "no stack of group " + name + " was found, so nothing is destroyed",
		Next: "Check the name and the account. A control plane shows a group only if you have a rule for each of its stacks.",
	}}
	inv.Streams.Diagnostics(warning)
	if !inv.json {
		return nil
	}
	return views.WriteJSON(inv.Streams.Out, views.ResultDocument{
		Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, Diagnostics: warning,
		Simulated: inv.Streams.Simulated,
	})
}

// stacksOfGroup returns a stack group and its selected stacks, with dependencies first. If recoverFirst is true, it first
// recovers interrupted runs, so that the plan includes the resources that those runs created.
func stacksOfGroup(ctx context.Context, b *backend, name string, among locate.Filter, recoverFirst bool) (stackgroup.Group, []*assembly.Stack, error) {
	if recoverDead := b.plane.Capabilities().Recover; recoverFirst && recoverDead != nil {
		groups, err := stackgroup.Index{Objects: b.plane.States().Objects, States: locate.StatesOf(b.plane)}.Read(ctx)
		if err == nil {
			err = recoverDead(ctx, func(stack addrs.StackRef) bool {
				return among.Has(stack) && slices.ContainsFunc(groups[name].Stacks, func(e stackgroup.Entry) bool { return e.StackRef == stack })
			})
		}
		if err != nil {
			return stackgroup.Group{}, nil, err
		}
	}
	found, err := b.readGroups(ctx, name)
	if err != nil || len(found) == 0 {
		return stackgroup.Group{}, nil, err
	}
	var stacks []*assembly.Stack
	for _, e := range found[0].Stacks {
		s := locate.StackAt(e.StackRef)
		s.ID = e.String()
		s.DependsOn = e.DependsOn
		stacks = append(stacks, s)
	}
	stacks, err = among.Choose(stacks)
	return found[0], stacks, err
}

// warnOfDeleteRetained warns that --delete-retained has no effect. It prints nothing if all the stacks belong to a preview (a group of
// temporary stacks), because the flag does work there.
func warnOfDeleteRetained(streams *views.Streams, plans []plan.StackView) {
	if slices.ContainsFunc(plans, func(v plan.StackView) bool { return v.Nested == nil && v.Preview == "" }) {
		streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "flag_ignored", Summary: "--delete-retained has no effect outside a preview and --local", Detail: "retained resources stay in AWS",
			Next: "To delete them, first deploy them with RemovalPolicy.DESTROY. Deploy temporary stacks with --preview.",
		}})
	}
}
