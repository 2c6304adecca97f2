package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Effect predicts whether a resource is replaced because of a create-only property whose value is not known until the deploy. refs lists
// what that value refers to (intrinsic.Unknown.Refs).
//
// The result is ReplaceAlways if the value comes from a new resource. It is ReplaceMaybe if an update may change the value, and
// ReplaceNever if the value is not expected to change.
func (r Result) Effect(refs []string) schema.Replacement {
	if r.differ == nil {
		return schema.ReplaceMaybe
	}
	return r.differ.effect("", refs)
}

// effect implements Result.Effect. The reader parameter is the logical ID of the resource that uses the unknown value.
func (d *differ) effect(reader string, refs []string) schema.Replacement {
	effect := schema.ReplaceNever
	for _, ref := range refs {
		id, _, _ := strings.Cut(ref, ".")
		switch outside := d.externalReplacement(reader, ref); {
		case outside == schema.ReplaceAlways, d.changeKinds[id] == created, d.changeKinds[id] == replaced, d.changedAttributeRefs[ref]:
			return schema.ReplaceAlways
		case outside == schema.ReplaceMaybe, d.expected[id]:
			effect = schema.ReplaceMaybe
		}
	}
	return effect
}

func (d *differ) externalReplacement(reader, ref string) schema.Replacement {
	if d.in.Outside == nil {
		return schema.ReplaceNever
	}
	return d.in.Outside(reader, ref)
}

// mayChangeAttributes reports whether an update may change what Fn::GetAtt returns for the resource. That is so if at least one property is
// expected to get a different value. For a nested stack it always returns false, because the Input.Outside callback predicts changes to
// that stack's outputs.
func (d *differ) mayChangeAttributes(c Change) bool {
	return !resourcetype.IsStack(c.Type) && slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return d.mayDiffer(c.LogicalID, pc) })
}

// mayDiffer reports whether a changed property really gets a different value. If the new value is not known yet, the result depends on
// whether the values that it refers to are expected to change.
func (d *differ) mayDiffer(id string, pc PropertyChange) bool {
	return len(pc.NewRefs) == 0 || d.effect(id, pc.NewRefs) != schema.ReplaceNever
}

// predictNested makes a nested stack's predicted outputs available to the resources that refer to them. The predictions come from
// Input.NestedOutputs.
func (d *decision) predictNested() {
	if !resourcetype.IsStack(d.Type) || d.in.NestedOutputs == nil {
		return
	}
	attributes := d.in.NestedOutputs(d.LogicalID, d.result)
	if attributes == nil || d.Action == ActionCreate || d.Action == ActionReplace {
		return
	}

	r := d.scope.Resources[d.LogicalID]
	r.Pending = false
	r.Attributes = attributes
	d.scope.Resources[d.LogicalID] = r
	d.changeKinds[d.LogicalID] = updated
}
