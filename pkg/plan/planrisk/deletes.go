package planrisk

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// DeleteRisk says what a change may cost by deleting a custom resource, a hosted zone or an EC2 instance, or returns "". Such a change
// reaches the level "stateful" although its resource is not stateful, so it needs an approval and is not refused. The update of a custom
// resource does not count, because every one of them may be a replacement.
func DeleteRisk(c diff.Change) string {
	mayReplace := c.MayReplace && !resourcetype.IsCustom(c.Type) && (c.UpdateReplacePolicy != "Retain" || c.DeleteFirst)
	if mayReplace && resourcetype.IsInstance(c.Type) {
		mayReplace = len(replacesInstance(c)) > 0
	}
	deletes := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || mayReplace
	if !deletes || c.Retain || c.Stateful || c.StatefulExempt || c.HeldBy != "" {
		return ""
	}
	return resourcetype.DeleteRisk(cmp.Or(c.OldType, c.Type), nil)
}

// replacesInstance returns the paths of the changes that may replace an EC2 instance.
func replacesInstance(c diff.Change) (paths []string) {
	for _, pc := range c.Changes {
		property, _, _ := strings.Cut(pc.Path, ".")
		if pc.Replacement != schema.ReplaceNever && !resourcetype.KeepsInstance(property) {
			paths = append(paths, pc.Path)
		}
	}
	return paths
}

// ofDelete words DeleteRisk.
func (s surroundings) ofDelete(c diff.Change) DataRisk {
	cost := DeleteRisk(c)
	switch {
	case cost == "" || s.rebuilt:
		return DataRisk{}
	case c.Action == diff.ActionDelete:
		return DataRisk{Reason: "is deleted, and " + cost}
	case c.Action == diff.ActionReplace && !c.Speculative && !s.rollback && slices.Equal(replacesInstance(c), []string{resourcetype.InstanceImage}):
		return DataRisk{Reason: "is replaced because of a new image, and " + cost + " (in the CDK, cachedInContext: true pins an image)"}
	case c.Action == diff.ActionReplace && !c.Speculative:
		return DataRisk{Reason: "is replaced, and " + cost}
	}
	return DataRisk{Reason: "may be replaced, in which case " + cost}
}

// IsHarmlessDelete reports whether the properties of a deployed resource rule out the DeleteRisk of its type.
func IsHarmlessDelete(typeName string, properties map[string]any) bool {
	return resourcetype.DeleteRisk(typeName, nil) != "" && resourcetype.DeleteRisk(typeName, properties) == ""
}

// SuccessorRisk says what a change may cost by giving a resource that is not stateful a successor, or returns "". Like a DeleteRisk, that
// reaches the level "stateful".
func SuccessorRisk(c diff.Change) string {
	if c.HeldBy != "" || c.Adopted || (c.Action != diff.ActionReplace && !c.HasSuccessor) {
		return ""
	}
	return resourcetype.SuccessorRisk(cmp.Or(c.OldType, c.Type))
}

// ofSuccessor words SuccessorRisk. A rollback returns to the original resource.
func (s surroundings) ofSuccessor(c diff.Change) DataRisk {
	cost := SuccessorRisk(c)
	switch {
	case cost == "" || s.rollback || s.rebuilt:
		return DataRisk{}
	case c.Action == diff.ActionDelete:
		return DataRisk{Reason: "is removed, and " + cost}
	case c.Speculative:
		return DataRisk{Reason: "may be replaced, in which case " + cost}
	}
	return DataRisk{Reason: "is replaced, and " + cost}
}
