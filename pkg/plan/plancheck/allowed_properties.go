package plancheck

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// propertiesReaching returns the top-level properties through which a change reaches an approval level. It returns none if the change has
// another reason too, such as a delete or a new DeletionPolicy. A value with a PROPERTY can't allow such a change.
func propertiesReaching(level string, v plan.StackView, c diff.Change) []string {
	modifies := (c.Action == diff.ActionUpdate || c.Action == diff.ActionReplace) && c.OldType == ""
	if !modifies || slices.ContainsFunc(c.Changes, forcesReplacement) {
		return nil
	}

	switch level {
	case Broadening:
		return broadeningProperties(v, c)
	case Destructive, Stateful:
		return destructiveProperties(c)
	}
	if len(c.PolicyChanges) > 0 || Moves(c) {
		return nil
	}
	return c.Properties()
}

// forcesReplacement reports whether an entry is the reason that the plan gives for a replacement without a changed property, as with
// --recreate.
func forcesReplacement(pc diff.PropertyChange) bool {
	return pc.Replacement == schema.ReplaceAlways && (pc.Path == "physicalId" || pc.Path == "provisionedBy")
}

func broadeningProperties(v plan.StackView, c diff.Change) []string {
	// Change.Broadens does not cover the access that only the live values show.
	live := slices.ContainsFunc(v.Broadened, func(b diff.Broadening) bool { return b.LogicalID == c.LogicalID && b.Note != "" })
	if live || len(c.Broadens) == 0 {
		return c.Properties()
	}

	names := slices.Collect(maps.Keys(c.Broadens))
	if c.Action == diff.ActionReplace {
		names = append(names, replacingProperties(c)...) // A replacement grants everything again.
	}
	return collections.SortUnique(names)
}

func destructiveProperties(c diff.Change) []string {
	var names []string
	if c.Action == diff.ActionReplace || c.MayReplace {
		if names = replacingProperties(c); len(names) == 0 {
			return nil
		}
	}
	if len(c.RebuiltIndexes) > 0 {
		names = append(names, c.Properties()...)
	}
	for _, loss := range c.Losses() {
		names = append(names, loss.Property)
	}
	for _, s := range c.Switches {
		names = append(names, s.Property)
	}

	if len(c.DeletesOutside) > 0 || slices.Contains(names, "") {
		return nil
	}
	return collections.SortUnique(names)
}

// replacingProperties returns the properties that may replace a resource. If the plan does not single out any, each changed one may.
func replacingProperties(c diff.Change) (names []string) {
	for _, pc := range c.Changes {
		if pc.Replacement != schema.ReplaceNever {
			names = append(names, pc.Property())
		}
	}
	if len(names) == 0 || resourcetype.IsCustom(c.Type) {
		return c.Properties()
	}
	return names
}
