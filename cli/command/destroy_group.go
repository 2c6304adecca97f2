package command

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// destroyGroup destroys the stacks of a group or preview without the app. It succeeds if there is no such group, because a preview may
// have expired before its pull request is closed.
func (env *environment) destroyGroup(ctx context.Context, plane Plane, args []string, f destroyFlags) error {
	switch {
	case f.Group == "":
		return usage("--group needs a name, and so does --preview", "")
	case len(args) > 0 || (f.selection.All && !f.preview) || f.selection.Exclusively || f.FromState:
		return usage("--group selects the stacks by itself", "Leave out the names of stacks, --all, --exclusively and --from-state.")
	}
	if err := cmp.Or(stackgroup.Spec{Name: f.Group}.Check(runlog.CommandDestroy), env.awaitSetupChecks(ctx, plane)); err != nil {
		return err
	}
	g, stacks, err := env.stacksOfGroup(ctx, plane, f.Group, env.selectorOfScope(), !f.change.DryRun)
	if err != nil {
		return err
	}
	if len(stacks) == 0 {
		warning := diag.Diagnostics{{
			Severity: diag.Warning, Summary: "no stack of group " + f.Group + " was found, so nothing is destroyed",
			Next: "Check the name and the account. A control plane shows a group only if you have a rule for each of its stacks.",
		}}
		env.streams.Diagnostics(warning)
		if !f.change.JSON {
			return nil
		}
		return views.WriteJSON(env.streams.Out, views.ResultDocument{
			Result: runlog.ResultSucceeded, Runs: []views.RunDocument{}, Diagnostics: warning,
			Simulated: env.streams.Simulated,
		})
	}
	if f.preview && !g.Preview {
		return usage("group "+g.Name+" is not a preview", "To destroy it, pass --group "+g.Name+".")
	}
	c := f.asChange(plane)
	c.options.Group = stackgroup.Spec{Name: g.Name, Preview: g.Preview}
	return env.change(ctx, plane, nil, stacks, f.change, c)
}

// stacksOfGroup returns a stack group and its selected stacks, with dependencies first. If recoverFirst is true, it first
// recovers interrupted runs, so that the plan includes the resources that those runs created.
func (env *environment) stacksOfGroup(ctx context.Context, plane Plane, name string, among selector, recoverFirst bool) (stackgroup.Group, []*assembly.Stack, error) {
	if recoverDead := plane.Capabilities().Recover; recoverFirst && recoverDead != nil {
		groups, err := stackgroup.Index{Objects: plane.States().Objects, States: statesOf(plane)}.Read(ctx)
		if err == nil {
			err = recoverDead(ctx, func(stack runlog.StackRef) bool {
				return among.has(stack) && slices.ContainsFunc(groups[name].Stacks, func(e stackgroup.Entry) bool { return e.StackRef == stack })
			})
		}
		if err != nil {
			return stackgroup.Group{}, nil, err
		}
	}
	found, err := env.readGroups(ctx, plane, name)
	if err != nil || len(found) == 0 {
		return stackgroup.Group{}, nil, err
	}
	var stacks []*assembly.Stack
	for _, e := range found[0].Stacks {
		s := stackAt(e.StackRef)
		s.ID = e.String()
		s.DependsOn = e.DependsOn
		stacks = append(stacks, s)
	}
	stacks, err = among.choose(stacks)
	return found[0], stacks, err
}

// warnOfDeleteRetained warns that --delete-retained has no effect. It prints nothing if all the stacks belong to a preview (a group of
// temporary stacks), because the flag does work there.
func (env *environment) warnOfDeleteRetained(plans []plan.StackView) {
	if slices.ContainsFunc(plans, func(v plan.StackView) bool { return v.Nested == nil && v.Preview == "" }) {
		env.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Summary: "--delete-retained has no effect outside a preview and --local", Detail: "retained resources stay in AWS",
			Next: "To delete them, first deploy them with RemovalPolicy.DESTROY. Deploy temporary stacks with --preview.",
		}})
	}
}
