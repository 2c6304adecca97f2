package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// Effect predicts whether a create-only property gets a new value, and so replaces its resource, if that value is not known until the
// deploy. refs lists what the value refers to (intrinsic.Unknown.Refs). The result is ReplaceAlways if the value comes from a new resource,
// ReplaceMaybe if an update may change the value, and ReplaceNever if the value is not expected to change.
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

// mayChangeAttributes reports whether an update is expected to modify any of the resource's properties, and so possibly its attributes. It
// always returns false for a nested stack. Changes to a nested stack's outputs are predicted separately, by the Input.Outside callback.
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
func (d *differ) predictNested(c Change) {
	if !resourcetype.IsStack(c.Type) || d.in.NestedOutputs == nil {
		return
	}
	attributes := d.in.NestedOutputs(c.LogicalID, d.result)
	if attributes == nil || c.Action == ActionCreate || c.Action == ActionReplace {
		return
	}
	r := d.scope.Resources[c.LogicalID]
	r.Pending = false
	r.Attributes = attributes
	d.scope.Resources[c.LogicalID] = r
	d.changeKinds[c.LogicalID] = updated
}
