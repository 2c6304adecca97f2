package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file marks the data that a handler of the CDK deletes when it first acts on a bucket or a log group. That is harmless if the same
// deployment creates the target, so only the plans of a whole deployment can tell. A stack's own run looks only if those could not compare
// the stack.

// handlerTargets is what a deployment does that makes such a first request harmless.
type handlerTargets struct {
	// created has the types of the new resources by their custom names.
	created map[string][]string
	// earlier has the properties of the deleted custom resources by their targets. The CDK renames a BucketDeployment with its memory.
	earlier map[string][]map[string]any
}

// markHandlerTargets adds those losses to the plans of a deployment, which include the nested stacks. A preview has rules of its own.
func markHandlerTargets(plans []*Stack) {
	targets := handlerTargets{created: map[string][]string{}, earlier: map[string][]map[string]any{}}
	for _, p := range plans {
		for _, c := range p.View.Changes {
			targets.add(p, c)
		}
	}

	for _, p := range plans {
		for i, c := range p.View.Changes {
			property := resourcetype.HandlerTarget(c.Type)
			if property == "" || p.View.Preview != "" {
				continue
			}
			row := slices.IndexFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Path == property })
			if row < 0 {
				continue
			}
			rows := slices.Clone(c.Changes)
			rows[row].Losses = slices.Concat(rows[row].Losses, targets.losses(p, c, rows[row]))
			p.View.Changes[i].Changes = rows
		}
	}
}

func startsEmpty(c diff.Change) bool {
	return (c.Action == diff.ActionCreate || c.Action == diff.ActionReplace) && !c.Adopted && c.Imported == ""
}

func (t handlerTargets) add(p *Stack, c diff.Change) {
	if name, named := p.wanted[c.LogicalID][resourcetype.Of(c.Type).Name.Property].(string); named && startsEmpty(c) {
		t.created[name] = append(t.created[name], c.Type)
	}
	entry := workingstate.Entry(p.current, c.LogicalID)
	if entry == nil || c.Action != diff.ActionDelete || c.Leftover != "" {
		return
	}
	if target, has := entry.Properties[resourcetype.HandlerTarget(c.Type)].(string); has {
		t.earlier[target] = append(t.earlier[target], entry.Properties)
	}
}

// losses describes what a change deletes because of a new target.
func (t handlerTargets) losses(p *Stack, c diff.Change, row diff.PropertyChange) (losses []diff.Loss) {
	desired := p.wanted[c.LogicalID]
	target, known := row.New.(string)
	if desired == nil || (c.Action != diff.ActionCreate && (row.Cause != "" || row.Old == target)) {
		return nil
	}

	if loss := resourcetype.LossAtOldTarget(c.Type, desired); loss != "" && c.Action == diff.ActionUpdate {
		losses = append(losses, diff.Loss{Property: row.Path, Summary: loss})
	}

	loss, deletes := resourcetype.LossAtNewTarget(c.Type, nil, desired)
	for _, earlier := range t.earlier[target] {
		further, deletesMore := resourcetype.LossAtNewTarget(c.Type, earlier, desired)
		deletes = deletes && deletesMore
		loss.Guessed = loss.Guessed && further.Guessed
	}
	isNew := (known && t.creates(c.Type, target)) || (!known && p.namesNewResource(desired[row.Path]))
	if deletes && !isNew {
		losses = append(losses, diff.Loss(loss))
	}
	return losses
}

// creates reports whether the deployment creates the target of a handler.
func (t handlerTargets) creates(handlerType, target string) bool {
	return slices.ContainsFunc(append(strings.Split(target, "/"), target), func(name string) bool {
		return slices.ContainsFunc(t.created[name], func(typeName string) bool {
			return resourcetype.IsHandlerTarget(handlerType, target, typeName, name)
		})
	})
}

// namesNewResource reports whether a name is unknown because its resource does not exist yet. Another stack publishes the name of an
// existing resource as a known value.
func (p *Stack) namesNewResource(name any) bool {
	return slices.ContainsFunc(intrinsic.HasUnknown(name), func(ref string) bool {
		id, attribute, _ := strings.Cut(ref, ".")
		if child := p.child(id); child != nil && !child.isUndecided() {
			return slices.ContainsFunc(child.View.Outputs, func(o diff.OutputChange) bool { return o.Unknown && "Outputs."+o.Name == attribute })
		}
		return p.declared[id] == nil || slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool { return c.LogicalID == id && startsEmpty(c) })
	})
}
