package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// origins finds where resources come from: by the assembly, else by the template, and for what has left both by the record.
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

// locate tells problems where their resources come from.
func (o *origins) locate(list diag.Diagnostics) diag.Diagnostics {
	for i, d := range list {
		list[i].Origin = o.of(d.LogicalID)
	}
	return list
}

// display completes a plan by what only people need.
func (p *Stack) display(from *origins, planRun string) {
	d := runstore.Display{PlanRun: planRun, Origins: map[string]construct.Origin{}}
	for i, c := range p.View.Changes {
		if c.Action != diff.ActionCreate && len(c.Changes) > 0 {
			d.Changes = append(d.Changes, c)
		}
		p.View.Changes[i].Origin = from.of(c.LogicalID)
	}
	for _, op := range p.file.Plan.Operations {
		if o := from.of(op.LogicalID); o.ConstructPath != "" {
			d.Origins[op.LogicalID] = o
		}
	}
	p.file.Display = d
}

// Views are the redacted plans of a plan run, in stack order. The run of a stack has one view, with nothing but the properties that
// it changes, if it changes any.
func Views(ctx context.Context, objects objectstore.Store, runID string) ([]plan.StackView, error) {
	var views runstore.PlanViews
	err := runstore.Get(ctx, objects, runstore.ViewsKey(runID), &views)
	var file File
	if runstore.IsAbsent(err) && runstore.Get(ctx, objects, runstore.PlanKey(runID), &file) == nil && len(file.Display.Changes) > 0 {
		return []plan.StackView{{Changes: file.Display.Changes}}, nil
	}
	return views.Views, err
}
