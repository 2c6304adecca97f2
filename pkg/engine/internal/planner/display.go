package planner

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// origins finds the construct that defines a resource. It looks in the cloud assembly, then in the template, and then in the state.
type origins struct {
	tree     *construct.Tree
	template *template.Template
	record   *state.Record
}

func (o *origins) of(logicalID string) construct.Origin {
	if known := o.tree.Of(logicalID); known.ConstructPath != "" {
		return known
	}
	if o.template != nil && o.template.Resources[logicalID] != nil {
		path, _ := o.template.Resources[logicalID].Metadata["aws:cdk:path"].(string)
		return construct.NewOrigin(path, "")
	}
	return construct.NewOrigin(workingstate.Entry(o.record, logicalID).ConstructPath(), "")
}

// label returns the name that a plan shows for a resource.
func (o *origins) label(logicalID string) string { return o.of(logicalID).Label(logicalID) }

// locate sets the origin of each diagnostic's resource.
func (o *origins) locate(list diag.Diagnostics) diag.Diagnostics {
	for i, d := range list {
		list[i].Origin = o.of(d.LogicalID)
	}
	return list
}

// display adds the data that is only shown to users: the origins of resources, the property changes and the changes of access.
func (p *Stack) display(from *origins, planRun string) {
	d := runstore.Display{PlanRun: planRun, Outputs: plancheck.Outputs(p.View), Origins: map[string]construct.Origin{}}
	for i, c := range p.View.Changes {
		if c.Action != diff.ActionCreate && len(c.Changes) > 0 {
			d.Changes = append(d.Changes, p.withoutSecrets(c))
		}
		p.View.Changes[i].Origin = from.of(c.LogicalID)
	}
	for _, op := range p.file.Plan.Operations {
		if o := from.of(op.LogicalID); o.ConstructPath != "" {
			d.Origins[op.LogicalID] = o
		}
	}
	p.file.Display = d
	p.origins = from
	if p.wanted != nil {
		p.View.Access = diff.AccessChanges(p.View.Changes, p.current, p.wanted, p.file.Dependencies, from.label)
	}
	p.View.SecurityGroups = from.securityGroupsIn(p.View.Stack, d.Changes)
	p.nameRetained()
}

// shownView returns the plan as it is stored and shown. The planner has judged all risks before, with the literal values.
func (p *Stack) shownView() plan.StackView {
	v := p.View
	v.Changes = slices.Clone(v.Changes)
	for i, c := range v.Changes {
		v.Changes[i] = p.withoutSecrets(c)
	}
	return v
}

func (p *Stack) withoutSecrets(c diff.Change) diff.Change {
	var recorded map[string]any
	if entry := workingstate.Entry(p.current, c.LogicalID); entry != nil {
		recorded = entry.Properties
	}
	return c.Masked(resourcetype.SecretText, recorded, p.wanted[c.LogicalID])
}

// securityGroupsIn returns the names of the state's security groups whose IDs are among the values of some changes, by ID.
func (o *origins) securityGroupsIn(stack string, changes []diff.Change) (names map[string]string) {
	if o.record == nil {
		return nil
	}

	var values []any
	for _, c := range changes {
		for _, pc := range c.Changes {
			values = append(values, pc.Old, pc.New, pc.Draft)
		}
	}

	for logicalID, r := range o.record.Resources {
		if r == nil || resourcetype.Of(r.ResourceType).Access.Form != resourcetype.DefaultEgress {
			continue
		}
		// The physical ID of a group without a VpcId is its name.
		id, _ := r.Attributes["GroupId"].(string)
		if id = cmp.Or(id, r.PhysicalID); strings.HasPrefix(id, "sg-") && jsonvalue.Contains(values, id) {
			names = collections.Merge(names, map[string]string{id: addrs.InStack(stack, logicalID, o.of(logicalID).ConstructPath)})
		}
	}
	return names
}

// nameRetained adds the physical IDs of the resources that leave the state and stay in AWS.
func (p *Stack) nameRetained() {
	for i, c := range p.View.Changes {
		retains := c.Retain || c.MayReplace && !c.DeleteFirst && c.UpdateReplacePolicy == "Retain"
		if retains && c.HeldBy == "" && !resourcetype.IsMetadata(c.Type) {
			p.View.Changes[i].RetainedID = p.physicalID(c)
			p.file.Retained = append(p.file.Retained, c.LogicalID)
		}
	}
}

// Views returns the redacted plans of a plan run, in stack order. For the run of a stack that changes properties or outputs, it returns one
// view that has only those changes.
func Views(ctx context.Context, objects objectstore.Store, runID string) ([]plan.StackView, error) {
	var views runstore.PlanViews
	err := runstore.Get(ctx, objects, runstore.ViewsKey(runID), &views)
	var file File
	if runstore.IsAbsent(err) && runstore.Get(ctx, objects, runstore.PlanKey(runID), &file) == nil && len(file.Display.Changes)+len(file.Display.Outputs) > 0 {
		return plan.WithoutSecrets([]plan.StackView{{Changes: file.Display.Changes, Outputs: file.Display.Outputs}}), nil
	}
	for i, v := range views.Views {
		id := runstore.StackID(addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack})
		views.Views[i].StateETag = views.Bindings[id].StateETag
		if names, ok := views.SecurityGroups[id]; ok {
			views.Views[i].SecurityGroups = names
		}
	}
	return plan.WithoutSecrets(views.Views), err
}
