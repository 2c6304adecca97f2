package planner

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// twin is what CloudFormation has of a stack that a deploy would create. The deploy would create a second copy of every resource.
type twin struct {
	// sameName is true if CloudFormation has a stack of the same name. nameErr says why that is not known.
	sameName bool
	nameErr  error
	// exportedAs is the name under which the stack was exported, unless that stack is known to be gone. exportErr says why that is not known.
	exportedAs string
	exportErr  error
	// unreadable says why the mark of an export can't be read.
	unreadable diag.Diagnostics
}

// findTwins looks in CloudFormation for each stack that has no state yet.
func (d *deployment) findTwins(ctx context.Context) error {
	if d.CloudFormation == nil {
		return nil
	}
	req := d.req
	var group errgroup.Group
	group.SetLimit(checksAtOnce)
	for i, s := range req.Stacks {
		p := d.plans[i]
		if !p.isNew {
			continue
		}
		group.Go(func() (err error) {
			if p.twin, err = d.findTwin(s.Acting(ctx, req.RunID), s); err != nil {
				return err
			}
			p.View.Duplicate = p.twin.sameName && !req.Options.Group.Preview
			return nil
		})
	}
	return group.Wait()
}

// judgeNewStacks judges what findTwins has found.
func (d *deployment) judgeNewStacks(ctx context.Context) error {
	for i, s := range d.req.Stacks {
		if !d.plans[i].isNew {
			continue
		}
		diags, err := d.judgePlan(ctx, ofNewStack, d.at, d.req, s, d.plans[i])
		if err != nil {
			return err
		}
		d.diags = append(d.diags, inAccount(s, diags.InStack(s.Name))...)
	}
	return nil
}

// findTwin looks for the stack to which s was exported, and for a stack with the name of s.
func (planner Planner) findTwin(ctx context.Context, s request.Stack) (twin, error) {
	files := planner.States.Of(s.State())
	service := planner.CloudFormation.CloudFormation(ctx, nil)
	ctx = files.SnapshotExported(ctx)
	namesake, err := service.Stack(ctx, s.Name)
	t := twin{sameName: namesake != nil && !namesake.Empty(), nameErr: err}

	exported, err := files.ExportedTo(ctx)
	if err != nil {
		refused, err := runstore.AsDiagnostics(err)
		return twin{unreadable: refused}, err
	}
	if exported == "" {
		return t, nil
	}
	existing, readErr := service.Stack(ctx, exported)
	if readErr == nil && existing == nil {
		return t, nil
	}
	t.exportedAs = cfn.Name(exported)
	t.exportErr = readErr
	_, err = runstore.AsDiagnostics(readErr)
	return t, err
}

// checkDuplicate warns if CloudFormation has a stack of the same name.
func (c *planning) checkDuplicate() diag.Diagnostics {
	s := c.stack
	o := c.req.Options
	switch t := c.plan.twin; {
	case t.unreadable != nil:
		return t.unreadable
	case t.exportedAs != "": // checkExported says more
	case t.nameErr != nil && !c.at.displayed: // a diff often runs with few permissions, and creates nothing
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "cloudformation_unchecked", Summary: "it could not be checked whether CloudFormation already has this stack",
			Detail: cmp.Or(diag.From(t.nameErr)[0].Detail, t.nameErr.Error()),
			Next:   "Allow cloudformation:DescribeStacks for the role that deploys the stack. The deploy goes on without this check.",
		}}
	case t.nameErr != nil && c.hasReadOnlyRole() && diag.From(t.nameErr)[0].Code == codes.AccessDenied:
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: codes.NotChecked, Summary: "it is not known whether CloudFormation already has this stack",
			Detail: diag.From(t.nameErr)[0].Detail, Next: "Allow cloudformation:DescribeStacks to the role that runs the diff.",
		}}
	case t.sameName && o.Group.Preview:
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "stack " + s.Name + " exists in CloudFormation, outside preview " + o.Group.Name,
			Next: "Put the context value " + stackgroup.ContextKey + " into the stack's name.",
		}}
	case t.sameName:
		return diag.Diagnostics{{
			Severity: diag.Warning, Summary: "CloudFormation already has a stack named " + s.Name + " in this account and region",
			Detail: "Slipway has no state for it, so this deploy creates a second copy of its resources",
		}}.WithNext("To take over the existing resources instead, run ", diag.Slipway("migrate").On(withConsumers(c.req, s.StackRef)...), ".")
	}
	return nil
}

// checkExported refuses a stack that was exported to CloudFormation.
func (c *planning) checkExported() diag.Diagnostics {
	s := c.stack
	name := c.plan.twin.exportedAs
	if name == "" {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Summary: "stack " + s.Name + " was exported to CloudFormation",
		Detail: "CloudFormation manages its resources in stack " + name + ", and this deploy would create a second copy of them",
	}.WithNext("Deploy it with `cdk deploy`, or return it to Slipway with ", migration(s, name), ".")
	if c.plan.twin.exportErr != nil {
		d.Next += " If that stack has been deleted, allow cloudformation:DescribeStacks for the role that deploys, so that Slipway can see it."
	}
	return diag.Diagnostics{d}
}

// migration returns the command that takes over CloudFormation's stack of the given name.
func migration(s request.Stack, name string) diag.Command {
	command := diag.Slipway("migrate").On(s.StackRef)
	if name != s.Name {
		command = command.Option("--cfn-stack-name", name)
	}
	return command
}

// withConsumers returns a stack and the selected stacks that depend on it, which a migration has to take over first.
func withConsumers(req request.Request, stack addrs.StackRef) []addrs.StackRef {
	readers := map[addrs.StackRef][]addrs.StackRef{}
	for _, link := range req.Links {
		readers[link.Source] = append(readers[link.Source], link.Reader)
	}
	others := collections.Set(collections.Map(req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef }))
	delete(others, stack)

	found := []addrs.StackRef{stack}
	for i := 0; i < len(found); i++ {
		for _, reader := range readers[found[i]] {
			if others[reader] {
				delete(others, reader)
				found = append(found, reader)
			}
		}
	}
	return found
}
