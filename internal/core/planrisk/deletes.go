package planrisk

import (
	"cmp"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diff"
)

// DeleteRisk says what a change may cost by deleting a custom resource or a hosted zone, or returns "". Such a change reaches the level
// "stateful" although its resource is not stateful, so it needs an approval and is not refused. The update of a custom resource does not
// count, because every one of them may be a replacement.
func DeleteRisk(c diff.Change) string {
	mayReplace := c.MayReplace && !resourcetype.IsCustom(c.Type) && (c.UpdateReplacePolicy != "Retain" || c.DeleteFirst)
	deletes := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || mayReplace
	if !deletes || c.Retain || c.Stateful || c.StatefulExempt || c.HeldBy != "" {
		return ""
	}
	return resourcetype.DeleteRisk(cmp.Or(c.OldType, c.Type), nil)
}

// ofDelete words DeleteRisk.
func (s surroundings) ofDelete(c diff.Change) DataRisk {
	cost := DeleteRisk(c)
	switch {
	case cost == "" || s.rebuilt:
		return DataRisk{}
	case c.Action == diff.ActionDelete:
		return DataRisk{Reason: "is deleted, and " + cost}
	case c.Action == diff.ActionReplace && !c.Speculative:
		return DataRisk{Reason: "is replaced, and " + cost}
	}
	return DataRisk{Reason: "may be replaced, in which case " + cost}
}

// IsHarmlessDelete reports whether the properties of a deployed resource rule out the DeleteRisk of its type.
func IsHarmlessDelete(typeName string, properties map[string]any) bool {
	return resourcetype.DeleteRisk(typeName, nil) != "" && resourcetype.DeleteRisk(typeName, properties) == ""
}
