package planner

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Most values that a plan does not know identify a resource that the deployment creates, and so differ from all deployed values. Any other
// unknown value, such as the attribute of a custom resource, may equal any of them. This file tells the two kinds apart.

// newResource is a resource that the deployment creates or replaces.
type newResource struct {
	in        *Stack
	logicalID string
}

// bestKnown returns the properties of a resource, with the predicted values of other stacks. The stack must have been compared.
func (d *deployment) bestKnown(p *Stack, id string) map[string]any {
	planned := p.slots.initial.wanted[id].Properties
	if intrinsic.HasUnknown(p.desired[id]) == nil {
		return planned
	}
	if d.prediction != nil {
		if predicted, found := d.prediction.changes[runstore.StackID(p.ref())].wanted[id]; found {
			return predicted
		}
	}
	return p.wanted[id]
}

// newResourcesIn returns the new resources that the references of an unknown value lead to. It returns nil if one leads to anything else.
func (d *deployment) newResourcesIn(p *Stack, refs []string) (all []newResource) {
	for _, ref := range refs {
		found := d.newResourcesAt(p, ref)
		if found == nil {
			return nil
		}
		all = append(all, found...)
	}
	return all
}

func (d *deployment) newResourcesAt(p *Stack, ref string) []newResource {
	if intrinsic.Foreign(ref) {
		return d.newResourcesPublishedAs(p, ref)
	}
	if name, isParameter := strings.CutPrefix(ref, secrets.KeptPrefix); isParameter {
		if p.parent == nil {
			return nil
		}
		passed, _ := p.parent.desired[p.View.Nested.LogicalID]["Parameters"].(map[string]any)
		return d.newResourcesIn(p.parent, intrinsic.HasUnknown(passed[name]))
	}

	id, attribute, _ := strings.Cut(ref, ".")
	if child := p.child(id); child != nil {
		return d.newResourcesIn(child, child.Outputs.UnknownRefs[strings.TrimPrefix(attribute, nested.OutputPrefix)])
	}
	if p.slots.initial == nil {
		return nil
	}

	c := p.slots.initial.changes[id]
	creates := (c.Action == diff.ActionCreate || c.Action == diff.ActionReplace) && !c.Speculative && !c.Adopted && c.Imported == ""
	_, repeatsProperty := p.desired[id][attribute]
	if !creates || repeatsProperty || resourcetype.IsCustom(c.Type) {
		return nil
	}
	return []newResource{{p, id}}
}

// newResourcesPublishedAs follows an export or a stack's output. Only an earlier stack can have published it.
func (d *deployment) newResourcesPublishedAs(reader *Stack, ref string) []newResource {
	key := publishedKey(reader.ref(), ref)
	for _, p := range withNested(d.plans) {
		if p.outermost() == reader.outermost() {
			break
		}
		for name, refs := range p.Outputs.UnknownRefs {
			exported := p.Outputs.Exports[name] && key == publishedKey(p.ref(), intrinsic.ExportPrefix+name)
			if exported || key == publishedKey(p.ref(), resolver.OutputName(p.View.Stack, p.View.Region, name)) {
				return d.newResourcesIn(p, refs)
			}
		}
	}
	return nil
}

// changesUnseen reports whether a stack could not be compared, and may change.
func (p *Stack) changesUnseen() bool {
	if !p.isUndecided() || p.parent == nil || p.parent.slots.initial == nil {
		return p.isUndecided()
	}
	c, changes := p.parent.slots.initial.changes[p.View.Nested.LogicalID]
	return changes && sendsRequest(c) && c.Action != diff.ActionDelete
}
