package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A stack can pass a value on through an SSM parameter, as the CDK does for references across regions. No state records who reads one, and
// a resource with a dynamic reference keeps its old value until it is updated. So a stack that writes parameters deletes no resource which
// another stack is still known to name. The plan of the deployment finds those stacks, and the run that deletes reads their states again.

// minDistinctName is the length from which a name is unlikely to be in the properties of another stack by chance.
const minDistinctName = 12

// findParameterReaders sets crossstack.Forecast.ParameterReaders. It reads nothing unless a stack both writes parameters and deletes something.
func (d *deployment) findParameterReaders(ctx context.Context) error {
	for i, s := range d.req.Stacks[:deployedCount(d.req.Stacks)] {
		root := d.plans[i]
		names := namesGivenUp(root)
		if len(names) == 0 {
			continue
		}

		for j, other := range d.plans[:deployedCount(d.req.Stacks)] {
			if j != i && len(referrersIn(other, names)) > 0 {
				reader := crossstack.ParameterReader{Stack: other.ref(), Selected: true}
				root.Forecast.ParameterReaders = append(root.Forecast.ParameterReaders, reader)
				root.importers = append(root.importers, resolver.Importer{ID: d.req.Stacks[j].ID(), UsesLeftover: true})
			}
		}

		for _, stack := range d.unselectedDependents(s.StackRef) {
			reader := crossstack.ParameterReader{Stack: stack}
			resources, err := stackgroup.ReadResources(ctx, d.States, stack)
			if _, transient := runstore.AsDiagnostics(err); transient != nil && awscall.Code(err) != "AccessDenied" {
				return transient
			}
			if slices.ContainsFunc(resources, func(r stackgroup.Resource) bool { return stillNames(reader, r.Entry, names) }) {
				root.Forecast.ParameterReaders = append(root.Forecast.ParameterReaders, reader)
			}
		}
		root.hasReaders = root.hasReaders || len(root.Forecast.ParameterReaders) > 0
	}
	return nil
}

// unselectedDependents returns the stacks of the app that depend on one, and that the deployment leaves alone.
func (d *deployment) unselectedDependents(source addrs.StackRef) (stacks []addrs.StackRef) {
	for _, link := range d.req.Links {
		isSelected := slices.ContainsFunc(d.req.Stacks, func(s request.Stack) bool { return s.StackRef == link.Reader })
		if link.Source == source && !isSelected && !slices.Contains(stacks, link.Reader) {
			stacks = append(stacks, link.Reader)
		}
	}
	return stacks
}

// namesGivenUp returns the names of the resources that a family deletes or may delete. It returns none unless the family writes parameters.
func namesGivenUp(root *Stack) (names []string) {
	family := withNested([]*Stack{root})
	if !slices.ContainsFunc(family, (*Stack).writesParameters) {
		return nil
	}

	for _, p := range family {
		for _, c := range p.View.Changes {
			if mayDelete(c) {
				names = append(names, passedNames(p.leavingEntry(c))...)
			}
		}
	}
	return names
}

func (p *Stack) writesParameters() bool {
	return p.current != nil && slices.ContainsFunc(slices.Collect(maps.Values(p.current.Resources)), func(r *state.Resource) bool {
		return resourcetype.Of(r.ResourceType).ValueInTemplate || resourcetype.Of(r.ResourceType).WritesParameters
	})
}

// passedNames returns the names under which a parameter may pass a resource on. The entry may be nil. A setting or a custom resource often
// has the ID of another resource, and the name of a parameter is not its value.
func passedNames(r *state.Resource) []string {
	if r == nil {
		return nil
	}

	facts := resourcetype.Of(r.ResourceType)
	if len(facts.Slots) > 0 || facts.ValueInTemplate || resourcetype.IsCustom(r.ResourceType) {
		return nil
	}
	return physical.Names(r)
}

// resolvedValues returns the values of the plain SSM parameters that a resource was last sent.
func resolvedValues(r *state.Resource) []any {
	return collections.Map(r.Resolved(), func(resolved state.Resolved) any { return resolved.Value })
}

// stillNames reports whether a resource of a reader has one of the names. A selected reader has got the present values of its template's
// parameters, so only its dynamic references count.
func stillNames(reader crossstack.ParameterReader, r *state.Resource, names []string) bool {
	distinct := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return len(name) < minDistinctName })
	return physical.Mentions(resolvedValues(r), names) || (!reader.Selected && physical.Mentions(r.Properties, distinct))
}

// referrersIn returns the resources of a family whose dynamic references have one of the names as their value.
func referrersIn(root *Stack, names []string) (referrers []node) {
	for _, p := range withNested([]*Stack{root}) {
		if p.current == nil {
			continue
		}
		for id, r := range p.current.Resources {
			if len(r.Resolved()) > 0 && physical.Mentions(resolvedValues(r), names) {
				referrers = append(referrers, p.node(resourceNode, id))
			}
		}
	}
	return referrers
}

// resendReferences is the revision for --resend-references. It updates the resources that would hold up a delete.
func (d *deployment) resendReferences(context.Context) (revised bool, _ error) {
	if !d.req.Options.ResendReferences || d.at.command != runlog.CommandDeploy || d.diags.HasErrors() {
		return false, nil
	}

	for _, root := range d.plans {
		names := namesGivenUp(root)
		for _, other := range d.plans {
			if other == root || len(names) == 0 {
				continue
			}
			for _, n := range referrersIn(other, names) {
				if path := crossstack.Path(n.plan.View.Stack, n.name); !slices.Contains(d.resent, path) {
					d.resent = collections.SortUnique(append(d.resent, path))
					revised = true
				}
			}
		}
	}

	if revised {
		d.forgetPrediction()
	}
	return revised, nil
}

// withResent adds the resources of crossstack.Forecast.Resent to diff.Input.Again.
func (c *comparison) withResent(again map[string]bool) map[string]bool {
	for _, id := range c.template.Order {
		if slices.Contains(c.req.Forecast.Resent, crossstack.Path(c.stack.Name, id)) {
			again = collections.Merge(again, map[string]bool{id: true})
		}
	}
	return again
}

// heldByParameterReaders returns the deletes of a stack's own run that have to wait, by the name of the stack that still names their
// resources. It sets File.StillRead.
func (c *comparison) heldByParameterReaders(ctx context.Context) (map[string][]plan.Operation, error) {
	if c.at.pass == deploymentPass || c.req.DeferCleanup {
		return nil, nil
	}

	held := map[string][]plan.Operation{}
	for _, reader := range c.req.Forecast.ParameterReaders {
		resources, err := stackgroup.ReadResources(objectstore.Fresh(ctx), c.States, reader.Stack)
		if err != nil {
			return nil, err
		}

		for _, op := range c.plan.file.Plan.Operations {
			if !isCleanup(op) || op.Action != plan.ActionDelete {
				continue
			}
			deleted := c.deletedBy(op)
			names := passedNames(deleted)
			at := slices.IndexFunc(resources, func(r stackgroup.Resource) bool { return len(names) > 0 && stillNames(reader, r.Entry, names) })
			if at < 0 {
				continue
			}

			held[reader.Stack.Name] = append(held[reader.Stack.Name], op)
			if !op.Speculative {
				c.plan.file.StillRead = append(c.plan.file.StillRead, c.warnOfParameterReader(op, reader, resources[at], names))
			}
		}
	}
	return held, nil
}

// warnOfParameterReader returns the warning for a delete that waits for a resource of a reader. If that is selected, the app declares a value
// that is not in force, and the warning makes the deploy PARTIAL.
func (c *comparison) warnOfParameterReader(op plan.Operation, reader crossstack.ParameterReader, r stackgroup.Resource, names []string) diag.Diagnostic {
	user := reader.Stack.Name + r.Nested + "/" + construct.NewOrigin(r.Entry.ConstructPath(), "").Label(r.LogicalID)
	warning := diag.Diagnostic{
		Severity: diag.Warning, Code: codes.DeletePostponed, Stack: c.stack.Name, LogicalID: op.LogicalID,
		Summary: op.PhysicalID + " is not deleted yet", Detail: user + " still uses it",
	}
	deploy := diag.Slipway("deploy").On(addrs.Outermost(c.stack.StackRef), reader.Stack)

	at := slices.IndexFunc(r.Entry.Resolved(), func(resolved state.Resolved) bool { return physical.Mentions(resolved.Value, names) })
	if at < 0 {
		return warning.WithNext("Run ", deploy, ".")
	}

	reference := r.Entry.Resolved()[at].Text
	warning.Detail += ", because " + reference + " is resolved only when that resource is updated"
	if reader.Selected {
		warning.Code = codes.NotInForce
	}
	if resourcetype.ReadsAcrossRegions(r.Entry.ResourceType) {
		return warning.WithNext("The CDK does not overwrite that parameter. Give it the new value in ", reader.Stack.Region,
			" with `aws ssm put-parameter --overwrite`, and then run ", deploy.Flags("--resend-references"), ".")
	}
	return warning.WithNext("Run ", deploy.Flags("--resend-references"), ", which updates that resource and then deletes the old one.")
}
