package planner

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// checkCloudFormation looks in CloudFormation for the stacks that a deploy would create. plans has the plan of every stack of the request.
func (planner Planner) checkCloudFormation(ctx context.Context, req request.Request, plans []*Stack) (diag.Diagnostics, error) {
	if planner.CloudFormation == nil {
		return nil, nil
	}
	// The plan run has warned of stacks with the same name. Only the refusal of an exported stack is checked again.
	req.Options.NoCloudFormation = req.Options.NoCloudFormation || req.PlanRun != ""
	var group errgroup.Group
	group.SetLimit(checksAtOnce)
	for i, s := range req.Stacks {
		if plans[i].isNew {
			options := req.Options
			if s.Approval != nil && s.Approval.Stateful {
				options.NoCloudFormation = false // The admission rule asks about a duplicate, whatever the caller has seen or chosen.
			}
			group.Go(func() error {
				diags, err := planner.checkNewStack(s.Acting(ctx, req.RunID), s, options, plans[i])
				plans[i].inCloudFormation = inAccount(s, diags.InStack(s.Name))
				return err
			})
		}
	}
	err := group.Wait()
	return InCloudFormation(plans), err
}

// InCloudFormation returns what the check in CloudFormation has found. The runs of the stacks don't repeat that check.
func InCloudFormation(plans []*Stack) (diags diag.Diagnostics) {
	for _, p := range plans {
		diags = append(diags, p.inCloudFormation...)
	}
	return diags
}

// checkNewStack refuses a stack that was exported to CloudFormation, and warns if CloudFormation has a stack of the same name. In both
// cases the deploy would create a second copy of every resource.
func (planner Planner) checkNewStack(ctx context.Context, s request.Stack, o request.Options, p *Stack) (diag.Diagnostics, error) {
	files := planner.States.Of(s.State())
	service := planner.CloudFormation.CloudFormation(ctx, nil)
	var warnings diag.Diagnostics
	if !o.NoCloudFormation {
		ctx = files.SnapshotExported(ctx)
		warnings = planner.checkStackName(ctx, s, o, p)
	}
	exported, err := files.ExportedTo(ctx)
	if err != nil {
		return runstore.AsDiagnostics(err)
	}
	if exported != "" {
		existing, err := service.Stack(ctx, exported)
		if err != nil || existing != nil {
			return exportedRefusal(s, cfn.Name(exported), o.Severity(), err)
		}
	}
	return warnings, nil
}

// checkStackName warns if CloudFormation has a stack of the same name.
func (planner Planner) checkStackName(ctx context.Context, s request.Stack, o request.Options, p *Stack) diag.Diagnostics {
	switch existing, err := planner.CloudFormation.CloudFormation(ctx, nil).Stack(ctx, s.Name); {
	case err != nil && !o.Lenient: // a diff often runs with few permissions, and creates nothing
		return diag.Diagnostics{{
			Severity: diag.Warning, Summary: "it could not be checked whether CloudFormation already has this stack",
			Detail: cmp.Or(diag.From(err)[0].Detail, err.Error()),
			Next:   "Allow cloudformation:DescribeStacks for the role that deploys the stack. The deploy goes on without this check.",
		}}
	case existing != nil && !existing.Empty() && o.Group.Preview:
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "stack " + s.Name + " exists in CloudFormation, outside preview " + o.Group.Name,
			Next: "Put the context value " + stackgroup.ContextKey + " into the stack's name.",
		}}
	case existing != nil && !existing.Empty():
		p.View.Duplicate = true
		return diag.Diagnostics{{
			Severity: diag.Warning, Summary: "CloudFormation already has a stack named " + s.Name + " in this account and region",
			Detail: "Slipway has no state for it, so this deploy creates a second copy of its resources",
			Next:   "To take over the existing resources instead, run `" + migration(s, s.Name) + "`.",
		}}
	}
	return nil
}

// exportedRefusal returns the diagnostic for an exported stack. readErr is set if the check whether CloudFormation still has it failed.
func exportedRefusal(s request.Stack, name string, severity diag.Severity, readErr error) (diag.Diagnostics, error) {
	d := diag.Diagnostic{
		Severity: severity, Summary: "stack " + s.Name + " was exported to CloudFormation",
		Detail: "CloudFormation manages its resources in stack " + name + ", and this deploy would create a second copy of them",
		Next:   "Deploy it with `cdk deploy`, or return it to Slipway with `" + migration(s, name) + "`.",
	}
	if _, err := runstore.AsDiagnostics(readErr); err != nil {
		return nil, err
	}
	if readErr != nil {
		d.Next += " If that stack has been deleted, allow cloudformation:DescribeStacks for the role that deploys, so that Slipway can see it."
	}
	return diag.Diagnostics{d}, nil
}

// migration returns the command that takes over CloudFormation's stack of the given name.
func migration(s request.Stack, name string) string {
	command := "slipway migrate " + s.Name
	if name != s.Name {
		command += " --cfn-stack-name " + name
	}
	return command
}
